package mount

import (
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const (
	// patience is how often the machine is asked for what is not leased, before a lease is.
	// Who stats a file once or reads it once costs the cluster no command.
	patience = 3
	// maxKnown is on how many inodes a mount has leases. It remembers about maxLearned bytes
	// of them, and begins anew then.
	maxKnown   = 1 << 16
	maxLearned = 64 << 20
	// crowded is from how many leases on those are given back that were not used for longest.
	crowded = maxKnown * 3 / 4
	// maxListed is of how many inodes the listing is remembered: rm(1) reads 100,000 names at a time.
	maxListed = 1 << 18
	// maxFresh is how long a kernel believes attributes without asking.
	maxFresh = time.Second
	// provenBy is with how many requests a thread proves that the kernel has taken attributes:
	// the first one may have begun before the lease, and the second before its answer was taken.
	provenBy = 3
)

// leases are the inodes that others do not change without asking this mount, and what it
// knows of them. Only the listener asks for leases and gives them back, so that it never takes
// an old answer for a new one. Others come with new inodes: see adopt.
type leases struct {
	fs *FS
	sync.Mutex
	known      map[machine.Ino]*known
	busy       map[machine.Ino]int      // commands of this mount that are under way
	asked      map[machine.Ino]int      // how often, of inodes that are not leased
	pages      map[machine.Ino]*page    // the listings that inodes were in
	wanted     map[machine.Ino]struct{} // to be leased
	unreturned map[machine.Ino]struct{} // no longer known, but not given back: see returnLaterLocked
	rests      map[machine.Ino]*rest    // by directory
	learned    int                      // bytes, about
	uses       uint64                   // counts each use of what is known
	swept      uint64                   // uses, at the last sweep
	batched    time.Time                // when leases were last asked for
	urgent     bool                     // the leases that are wanted will be used at once
	era        uint64                   // see expect
	touched    map[machine.Ino]struct{} // see adopt
	heard      time.Time                // see trustedLocked
	doubted    machine.SessionID        // see doubt

	borrow   map[machine.Ino]uint32 // directories to be lent, and who works there: see lent.go
	confined bool                   // none ever is
	dirs     dirNumbers             // for those that are made there
	forgot   uint64                 // so many promises may be missing in what is known
	removed  uint64                 // and so many in the attributes of what has no name any more
	stale    bool                   // some of known are: see discard
	unlisted bool                   // the session may have leases that are not listed here: see Recover and unlist

	lastMapped machine.Ino // the file whose first map was fetched last
	singleMaps bool        // the cluster rejects [machine.Client.FirstMaps]
}

// page are inodes that were listed together: who looks at one will look at the others.
type page struct {
	inos  []machine.Ino
	after uint64 // the cookie that it was asked for with
	size  int    // its entries
}

func (l *leases) init(fs *FS) {
	l.fs, l.confined = fs, fs.cfg.Strict
	l.busy, l.rests = make(map[machine.Ino]int), make(map[machine.Ino]*rest)
	l.forget()
}

// forget begins again: a new session has no leases.
func (l *leases) forget() {
	l.Lock()
	defer l.Unlock()
	l.known, l.wanted, l.learned = make(map[machine.Ino]*known), make(map[machine.Ino]struct{}), 0
	l.asked, l.pages = make(map[machine.Ino]int), make(map[machine.Ino]*page)
	l.unlisted, l.singleMaps = false, false
	l.unreturned = make(map[machine.Ino]struct{})
	l.era, l.touched = l.era+1, make(map[machine.Ino]struct{})
	l.borrow, l.forgot = make(map[machine.Ino]uint32), l.fs.behind.count()
}

// promised returns how many promises the machine must know before it is asked for what is not
// remembered: by a name, and by its number.
func (l *leases) promised() (byName, byNumber uint64) {
	l.Lock()
	defer l.Unlock()
	if !l.trustedLocked() { // so nothing is answered from memory
		l.forgot = l.fs.behind.count()
	}
	return l.forgot, max(l.forgot, l.removed)
}

func (l *leases) useLocked() uint64 {
	l.uses++
	return l.uses
}

// doubt ends all that is remembered in a session. Of one of its commands the outcome stays
// unknown: it may take effect at any time, and nobody would tell.
func (l *leases) doubt(s machine.SessionID) {
	l.Lock()
	l.doubted = s
	l.Unlock()
	l.forget()
	l.unlist()
}

// trustedLocked reports whether our leases count. The machine ends a session that was
// silent, or that has not given back a lease, for the time of its own; the mount stops
// before, by its own clock: heard is when it asked last for the recalls that it has followed.
func (l *leases) trustedLocked() bool {
	s, until := l.fs.session.lease()
	return s != l.doubted && toCome(until) && toCome(l.heardUntil())
}

func (l *leases) trusted() bool {
	l.Lock()
	defer l.Unlock()
	return l.trustedLocked()
}

func (l *leases) heardUntil() time.Time { return l.heard.Add(l.fs.cfg.Lease * 2 / 3) }

// see calls f with what is known of an inode. If f does not find there what it looks for,
// the machine is to be asked, and with the ticket the answer can be remembered.
func (l *leases) see(n machine.Ino, f func(*known) bool) (found bool, t ticket) {
	l.Lock()
	defer l.Unlock()
	k := l.atLocked(n)
	if k == nil {
		l.missedLocked(n)
	}
	if k == nil || !k.granted || !l.trustedLocked() {
		return false, t
	}
	k.used = l.useLocked()
	if f(k) {
		return true, t
	}
	return false, l.ticketLocked(n, k)
}

// missedLocked counts a question about an inode that is not leased. Those of snapshots never
// are: nobody changes them.
func (l *leases) missedLocked(n machine.Ino) {
	if n.Past() {
		return
	}
	if len(l.asked) > maxKnown {
		clear(l.asked)
	}
	if l.asked[n]++; l.asked[n] >= patience {
		l.wantLocked(n)
	}
	if p := l.pages[n]; p != nil {
		for _, n := range p.inos {
			delete(l.pages, n)
			l.wantLocked(n)
		}
		l.urgent = true
		l.fs.listener.wake()
	}
}

// wantLocked has a lease asked for, unless one of the neighbours was recalled just now.
func (l *leases) wantLocked(n machine.Ino) {
	if l.known[n] != nil || len(l.known)+len(l.wanted) >= maxKnown || l.restsLocked(n) {
		return
	}
	delete(l.asked, n)
	if l.wanted[n] = struct{}{}; len(l.known)+len(l.wanted) == 1 {
		l.fs.listener.wake()
	}
}

// worthAsking reports whether so many leases will be used at once that they should not wait for more.
func (l *leases) worthAsking() bool {
	l.Lock()
	defer l.Unlock()
	return l.urgent && len(l.wanted) >= fullBatch
}

// listed notes inodes that were listed together. If more follow, their names are worth a lease on
// the directory.
func (l *leases) listed(dir machine.Ino, after uint64, e *machine.Entries) {
	if dir.Past() {
		return
	}
	l.Lock()
	defer l.Unlock()
	if !e.End && l.known[dir] == nil {
		l.wantLocked(dir)
		l.urgent = true
		l.fs.listener.wake()
	}
	if len(l.pages) > maxListed {
		clear(l.pages)
	}
	p := &page{after: after, size: len(e.List)}
	for i := range e.List {
		if n := e.List[i].Ino; l.known[n] == nil {
			p.inos = append(p.inos, n)
			l.pages[n] = p
		}
	}
}

// pageOf returns the listing in which an inode was, if nothing of that was looked at since.
func (l *leases) pageOf(n machine.Ino) *page {
	l.Lock()
	defer l.Unlock()
	return l.pages[n]
}

// missed has the leases of an inode's listing asked for.
func (l *leases) missed(n machine.Ino) {
	l.Lock()
	defer l.Unlock()
	l.missedLocked(n)
}

// attrs adds what is known to entries, and reports whether that was all.
func (l *leases) attrs(e *machine.Entries) bool {
	l.Lock()
	defer l.Unlock()
	for i := range e.List {
		k := l.atLocked(e.List[i].Ino)
		if k == nil || !k.granted || k.attr == nil {
			return false
		}
		k.used = l.useLocked()
		a := *k.attr
		e.List[i].Attr = &a
	}
	return l.trustedLocked()
}

// unmap forgets where the bytes of a file are: they were moved, as files are compacted
// without a recall.
func (l *leases) unmap(n machine.Ino) {
	l.Lock()
	defer l.Unlock()
	if k := l.known[n]; k != nil {
		k.maps = nil
	}
}

// Fresh returns how long a kernel may believe what [FS.Attr] says of an inode when it is called
// next for one of its threads, unless it is told that there was a change. If the mount is paused,
// or cut off, that ends no later than its lease.
//
// A kernel that is told so takes no attributes that are under way, not even for the read that has
// asked for them, which then finds old pages, and the old end. So it must have those already that
// were there before the lease.
func (fs *FS) Fresh(n machine.Ino, thread uint32) time.Duration {
	if fs.cfg.Strict {
		return 0
	}
	if x := fs.inodes.get(n); x != nil && x.unwritten() {
		return 0 // the time of the last change moves when it is committed
	}
	l := &fs.leases
	l.Lock()
	defer l.Unlock()
	k := l.atLocked(n)
	if k == nil || !k.granted || !l.trustedLocked() || !k.taken(thread) {
		return 0
	}
	k.shown = true
	_, until := fs.session.lease()
	return max(0, min(maxFresh, time.Until(until), time.Until(l.heardUntil())))
}

// opened returns the lease on a file that is being opened, and whether a kernel may keep its
// pages.
func (l *leases) opened(n machine.Ino) (lease *known, keep bool) {
	l.see(n, func(k *known) bool {
		lease, keep = k, k.pages
		return true
	})
	return lease, keep
}

// closed notes that a file was closed that was opened under a lease. A kernel forgot its
// pages then, at the latest, and has read all others under the lease, if that is the same.
func (l *leases) closed(n machine.Ino, lease *known) {
	l.Lock()
	defer l.Unlock()
	if lease != nil && l.known[n] == lease {
		lease.pages = true
	}
}

// ticket allows to remember what the machine says of an inode: it was leased before it was
// asked, and no command of this mount is changing it.
type ticket struct {
	l       *leases // nil: nothing is to be remembered
	n       machine.Ino
	k       *known
	changes uint64
}

func (l *leases) ticketLocked(n machine.Ino, k *known) ticket {
	if l.busy[n] > 0 {
		return ticket{}
	}
	return ticket{l, n, k, k.changes}
}

// learn has f remember an answer of so many bytes, if nothing has changed since it was asked
// for.
func (t ticket) learn(bytes int, f func(*known)) {
	if t.l == nil {
		return
	}
	t.l.Lock()
	defer t.l.Unlock()
	if !t.validLocked() {
		return
	}
	t.l.learnedLocked(bytes)
	f(t.k)
}

// learnedLocked forgets everything if it has become too much.
func (l *leases) learnedLocked(bytes int) {
	if l.learned += bytes; l.learned <= maxLearned {
		return
	}
	l.learned, l.forgot = 0, l.fs.behind.count()
	for n, k := range l.known {
		if k.forget(data | newXattr); l.busy[n] == 0 {
			k.names, k.whole = nil, false
		}
	}
}

func (t ticket) validLocked() bool {
	return t.l.known[t.n] == t.k && t.k.changes == t.changes && t.l.busy[t.n] == 0
}
