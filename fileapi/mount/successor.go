package mount

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// State is what another process needs to go on with a mount, in its session. The files that are
// open keep their locks, and what has no name any more stays.
type State struct {
	Session  machine.SessionID
	Lease    time.Duration
	Said     store.Time    // see session
	Skew     time.Duration // see clock.offset
	Doubted  bool          // see leases.doubt
	Unlisted bool          // see leases
	Lost     []byte        // see writeBehind.lost, as [store.AppendError] has it
	Dropped  []byte        // see inodes.unreported, likewise

	Files  []OpenFile
	Locks  []HeldLock
	Closed []machine.Ino // see inodes.closed
	Leases []machine.Ino // to be given back; what they allowed to know is not passed on
	Shown  []machine.Ino // of these, what the kernel is to forget before
	Pages  []machine.Ino // which the kernel is still to forget
}

// OpenFile is an open file.
type OpenFile struct {
	Ino       machine.Ino
	Who       machine.Caller
	Flags     uint32
	Lost      bool   // see lostLocks
	Failed    []byte // an error that Flush or Sync is to tell, as [store.AppendError] has it
	Uncreated []byte // see inode.uncreated, likewise
	Announced bool   // see inode
	Temporary bool   // likewise
	// Data, Size and Time are what the kernel knows of the file: see inode.
	Data, Size uint64
	Time       int64
}

// HeldLock says that an owner may have locks on an inode.
type HeldLock struct {
	Ino   machine.Ino
	Owner uint64
	Flock bool
}

// Session returns the session of the mount, which may be replaced by another at any time.
func (fs *FS) Session() machine.SessionID { return fs.session.id() }

// Pause commits what was written, and then sends no command any more that could matter. No other
// method may be running, and none may be called until Resume. files are all that are open; those
// of the state are in the same order. On an error the mount is to be resumed, too.
func (fs *FS) Pause(ctx context.Context, files []File) (*State, error) {
	began := time.Now()
	if err := fs.inodes.sync(ctx); err != nil {
		return nil, err
	}
	if err := fs.behind.settle(ctx); err != nil {
		return nil, err
	}
	select {
	case <-fs.rest():
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	number, until := fs.session.lease()
	if until.Before(began.Add(fs.cfg.Lease)) {
		return nil, &store.Error{Op: "pause mount", Kind: store.KindUnavailable, Hint: "the cluster does not respond; see `cairn status`"}
	}
	st := &State{Session: number, Lease: fs.cfg.Lease, Said: fs.session.said, Skew: fs.session.clock.offset()}
	for _, f := range files {
		st.Files = append(st.Files, f.(*handle).pass())
	}
	st.Lost, st.Dropped = encodeError(fs.behind.lost()), encodeError(fs.inodes.unreported())
	fs.locks.pass(st)
	fs.inodes.pass(st)
	fs.changes.pass(st)
	fs.leases.pass(st)
	return st, nil
}

// Resume goes on behind Pause or Continue.
func (fs *FS) Resume() {
	<-fs.rest()
	fs.changes.poke()
	fs.run()
}

// Continue returns a mount that goes on where another process has paused. Until it is resumed it
// sends nothing. Only one of the two may be.
func Continue(cfg Config, st *State) (*FS, []File) {
	cfg.Lease = st.Lease
	fs := newFS(cfg)
	ended := make(chan struct{})
	close(ended)
	fs.rest = func() <-chan struct{} { return ended }

	s := &fs.session
	s.number, s.said = st.Session, st.Said
	s.clock.assume(st.Skew)
	s.replaced <- struct{}{} // the lease runs by the clock of the other process: renew it at once
	for _, l := range st.Locks {
		fs.locks.add(l.Ino, lockOwner{l.Owner, l.Flock})
	}
	for _, n := range st.Closed {
		fs.inodes.closedLocked(n)
	}
	for _, n := range st.Pages {
		fs.changes.queue[Change{Ino: n, Pages: true}] = struct{}{}
	}
	fs.behind.early.lost, fs.inodes.dropped = decodeError(st.Lost), decodeError(st.Dropped)
	fs.leases.confined = fs.leases.confined || len(st.Lost) > 0
	fs.leases.inherit(st)
	s.recordLocked()
	fs.behind.recordLocked()
	fs.inodes.recordDroppedLocked()
	files := make([]File, len(st.Files))
	for i := range st.Files {
		files[i] = fs.reopen(&st.Files[i])
	}
	for i, f := range files {
		h := f.(*handle)
		if len(st.Files[i].Failed) == 0 {
			h.errs = h.n.mu.errs
		}
		h.n.recordLocked()
		h.record()
	}
	return fs, files
}

// Leave ends a mount that has paused, and in whose session another process goes on.
func (fs *FS) Leave() { fs.end() }

func (h *handle) pass() OpenFile {
	f := OpenFile{Ino: h.n.no, Who: h.who, Flags: h.flags, Lost: h.era != h.n.era(), Announced: h.n.announced, Temporary: h.n.temporary()}
	f.Data, f.Size, f.Time = h.n.mu.data, h.n.mu.size, h.n.mu.time
	if errs, err := h.n.failed(); errs != h.errs {
		f.Failed = encodeError(err)
	}
	f.Uncreated = encodeError(cmp.Or(h.uncreated, h.n.uncreated()))
	return f
}

func encodeError(err error) []byte {
	if err == nil {
		return nil
	}
	return store.AppendError(nil, err)
}

func decodeError(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	return store.DecodeError(b)
}

// reopen returns a file that another process had open.
func (fs *FS) reopen(f *OpenFile) *handle {
	n := fs.inodes.all[f.Ino]
	if n == nil {
		n = fs.inodes.addLocked(f.Ino)
		n.announced, n.mu.temporary = f.Announced, f.Temporary
		n.mu.data, n.mu.size, n.mu.time = f.Data, f.Size, f.Time
	}
	n.opens++
	h := &handle{fs: fs, n: n, who: f.Who, flags: f.Flags, uncreated: decodeError(f.Uncreated)}
	h.countMappable(1)
	if f.Lost {
		h.era = lostEra
	}
	if len(f.Failed) > 0 {
		n.mu.err, n.mu.errs = decodeError(f.Failed), 1 // not told yet
	}
	return h
}

func (l *locks) pass(st *State) {
	for n, owners := range l.held {
		for o := range owners {
			st.Locks = append(st.Locks, HeldLock{n, o.owner, o.flock})
		}
	}
}

func (t *inodes) pass(st *State) { st.Closed = slices.Collect(maps.Keys(t.closed)) }

func (l *leases) pass(st *State) {
	l.Lock()
	defer l.Unlock()
	st.Doubted, st.Unlisted = l.doubted == st.Session, l.unlisted
	st.Leases = slices.Collect(maps.Keys(l.unreturned))
	for n, k := range l.known {
		if k.home == nil {
			st.Leases = append(st.Leases, n)
		}
		if k.shown {
			st.Shown = append(st.Shown, n)
		}
	}
}

// inherit notes leases that are good for nothing but to be given back: the listener does that
// when it looks first. Before that the kernel has to forget what the other process showed it,
// and no more: it takes no attributes that are under way when it is told to, and who has just got
// a lock would read what was there before.
func (l *leases) inherit(st *State) {
	if l.unlisted = st.Unlisted || st.Doubted; st.Doubted {
		l.doubted = st.Session
	}
	for _, n := range st.Leases {
		l.known[n] = &known{}
	}
	for _, n := range st.Shown {
		if l.known[n] == nil { // it was made in a lent directory
			l.known[n] = &known{}
		}
		l.known[n].shown = true
	}
	l.fs.listener.swept = time.Time{}
}
