package mount

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// maxAge is how long written bytes stay in memory before they are committed.
const maxAge = 3 * time.Second

// inode is a file that is open here, or was a moment ago.
type inode struct {
	fs *FS
	no machine.Ino
	// mappable counts the open files through which a mapping can change it.
	mappable atomic.Int32
	sole     atomic.Pointer[soleWriter]

	// inodes.mu guards these.
	opens     int
	announced bool        // the session has said that it is open
	retired   bool        // it was closed before the last look
	dir       machine.Ino // in which it was created, if that went through the commit queue

	mu struct {
		sync.Mutex
		pieces []*piece  // in the order of writing; only the last is not sealed
		began  time.Time // when the first was begun
		mtime  int64     // when the last was changed
		who    machine.Caller

		added, done uint64        // how many pieces there were, and are not any more
		full        int           // the bytes of sealed pieces
		wanted      uint64        // so many of added are to be committed
		committing  bool          // somebody does
		along       *along        // goes with them; nil: nothing
		moved       chan struct{} // closed when done grows

		told   int      // so many of pieces are in the attributes already: see stage
		commit uint64   // what fs.commits was after the last one
		data   uint64   // the version of the file's data that is known
		own    versions // the latest in a row that this mount has made
		size   uint64   // what the kernel was told last, with time
		time   int64    // of change; 0: nothing
		err    error    // why written bytes were dropped
		errs   int      // how often
		era    int      // counts the sessions that ended and had locks here

		failing  bool     // the last commit of pieces failed
		reported int      // of errs, those that some program was told
		creation *promise // nil: the file was not created in the commit queue
		creating bool     // it was, and has been neither closed nor synced since
		last     *promise // the last that a Flush has to wait for; nil: none

		temporary bool // it was created without a name
	}
}

// unseen is what a file's attributes do not know yet.
type unseen struct {
	end   uint64
	mtime int64
	who   machine.Caller // the superuser also if nothing was written
}

// wrote reports whether anything was written that attributes do not have yet, or was committed
// since.
func (n *inode) wrote(since uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.mu.pieces) > n.mu.told || n.mu.commit > since
}

// pending reports whether there are bytes that are not committed.
func (n *inode) pending() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.mu.pieces) > 0
}

// unwritten reports whether anything is written and not committed.
func (n *inode) unwritten() bool { return n.wrote(math.MaxUint64) }

// committed notes a change that fs.current must not miss.
func (n *inode) committed() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.commit = n.fs.commits.Add(1)
}

// placed returns what is written and not committed, once that has places: appends have
// them when they are committed.
func (n *inode) placed(ctx context.Context) (u unseen, err error) {
	if err := n.settle(ctx); err != nil {
		return u, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.mu.pieces[n.mu.told:] {
		if !p.atEnd {
			u.end = max(u.end, p.end())
		}
	}
	if len(n.mu.pieces) > n.mu.told {
		u.mtime, u.who = n.mu.mtime, n.mu.who
	}
	return u, nil
}

// settle commits everything if there are appends.
func (n *inode) settle(ctx context.Context) error {
	n.mu.Lock()
	appends := false
	for _, p := range n.mu.pieces {
		appends = appends || p.atEnd
	}
	n.mu.Unlock()
	if !appends {
		return nil
	}
	return n.sync(ctx)
}

// write puts p into memory, for a file that was opened in an era.
func (n *inode) write(ctx context.Context, who *machine.Caller, era int, p []byte, off uint64, atEnd bool) error {
	if err := n.fs.memory.wait(ctx, n.fs.inodes.urge); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.era != era {
		return lostLocks(n.no)
	}
	if len(n.mu.pieces) == 0 || n.mu.who.UID == 0 { // set-id bits go if anybody else wrote
		n.mu.who = *who
	}
	n.mu.mtime = n.fs.session.clock.now()
	if len(n.mu.pieces) == 0 {
		defer n.recordLocked()
	}
	for len(p) > 0 {
		k := n.addLocked(p, off, atEnd)
		p, off = p[k:], off+uint64(k)
	}
	return nil
}

// addLocked puts the first bytes of p into a piece and returns how many. Small writes one
// behind the other make one piece, and so do those over what is in it already.
func (n *inode) addLocked(p []byte, off uint64, atEnd bool) int {
	var last *piece
	if k := len(n.mu.pieces); k > 0 {
		last = n.mu.pieces[k-1]
		if k := last.takes(off, len(p), atEnd); k > 0 && last.era == n.mu.era {
			at := last.size
			if !atEnd {
				at = int(off - last.off)
			}
			last.put(n.fs, at, p[:k])
			n.sealLocked(last, false)
			return k
		}
		n.sealLocked(last, true)
	} else {
		n.mu.began = time.Now()
	}
	x := &piece{atEnd: atEnd, off: off, era: n.mu.era, refs: 1}
	if last != nil && last.atEnd == atEnd && last.size == last.most() && (atEnd || last.end() == off) {
		x.resize(n.fs, maxPiece) // much follows
	}
	k := min(len(p), x.most())
	x.put(n.fs, 0, p[:k])
	n.mu.pieces = append(n.mu.pieces, x)
	n.mu.added++
	n.sealLocked(x, false)
	return k
}

// sealLocked ends a piece that is full, or whatever it has. A large one goes to its blob at
// once, so that several are on their way. When there are many, they are committed.
func (n *inode) sealLocked(p *piece, now bool) {
	if p.sealed || !now && p.size < p.most() {
		return
	}
	p.sealed = true
	n.mu.full += p.size
	if p.size >= packBelow {
		n.uploadLocked(p)
	}
	if n.mu.full >= manyBytes || len(n.mu.pieces) >= manyPieces {
		n.wantLocked(n.mu.added)
	}
}

func (n *inode) uploadLocked(p *piece) {
	p.refs++
	p.up = n.fs.upload(n.no, p.bytes(), func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		p.release(n.fs)
	})
}

func (n *inode) lose() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.era++
	n.recordLocked()
}

// era tells files that were opened before locks were lost from those opened later.
func (n *inode) era() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.era
}

// failed returns how often written bytes had to be dropped, and why the last time.
func (n *inode) failed() (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.errs, n.mu.err
}

// report notes that a program was told of so many errors.
func (n *inode) report(errs int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.reported = max(n.mu.reported, errs)
	n.recordLocked()
}

// lostLocks is the error of a file on which the mount had locks when its session ended:
// others may have had them since, and what it knows of the file is not to be mixed with
// what they did.
func lostLocks(n machine.Ino) error {
	return &store.Error{
		Op: "use file", Kind: store.KindPrecondition, Reason: ReasonLost, Resource: n.String(),
		Hint: "the file's locks were lost when the mount's session expired; open it again",
	}
}
