package fsm

import (
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// change is a command at work. It reads rows as they were, keeps what it changes
// in memory, and writes everything in commit, so that a command that finds a
// lease in its way can still turn into a mere recall.
//
// Inodes, chunks and sessions are shared: whoever asks for one again gets the same,
// with the changes made so far. Of other rows a command sees what was there before.
type change struct {
	view
	tx  store.Txn
	at  store.Time
	now int64 // at, in nanoseconds
	who *machine.Caller
	cmd machine.Command // nil: a step before the command

	inodes  []*inode
	rows    []row
	fs      *fsRec
	charges []charge
	users   []userCharge
	data    data
	recalls []*inode // leases of others that are in the way
	holders []holder
	newest  *newestRec       // see snapshots
	pending *pendingUsageRec // see deltaOf
	owners  []*owner
}

// inode is an inode that a command looks at.
type inode struct {
	machine.InodeRec
	changed bool               // its row is to be written
	altered bool               // its version has moved on
	ended   bool               // its row goes
	row     *machine.InodeRec  // as it was before the command; nil: it is new
	at      machine.SnapshotID // that it is read from; 0: it is the present one
	write   bool               // if its leases are in the way: to write it
	leases  *leaseRec          // once they were asked for
}

// holder is a session that has what the command wants.
type holder struct {
	id  machine.SessionID
	rec *sessionRec
}

// row is a row to be written; without a value, to be deleted.
type row struct {
	col    store.Col
	n      machine.Ino
	suffix []byte
	value  machine.Wirer
	same   bool // to snapshots
}

// nobody is who gives the commands that no user gives.
var nobody machine.Caller

func newChange(v view, tx store.Txn, at store.Time) *change {
	c := &change{view: v, tx: tx, at: at, now: int64(at) * int64(time.Millisecond), who: &nobody}
	c.data.c = c
	return c
}

// inode returns an inode for looking at.
func (c *change) inode(n machine.Ino) (*inode, error) {
	for _, x := range c.inodes {
		if x.Ino == n && x.ended {
			return nil, stale(n)
		}
		if x.Ino == n {
			return x, nil
		}
	}
	if n.Past() {
		return nil, readOnly(n)
	}
	r, err := c.view.inode(n)
	if err != nil {
		return nil, err
	}
	x := &inode{InodeRec: *r, row: r}
	c.inodes = append(c.inodes, x)
	return x, nil
}

// of returns the rows that an inode was read from.
func (c *change) of(x *inode) view {
	if x.at == 0 {
		return c.view
	}
	return c.as(x.at)
}

// dir returns a directory for looking at.
func (c *change) dir(n machine.Ino) (*inode, error) {
	if c.ranges != nil {
		if err := c.ranges.Step(); err != nil {
			return nil, err
		}
	}
	x, err := c.inode(n)
	if err == nil {
		err = x.Directory()
	}
	return x, err
}

// alter counts a change of an inode's attributes. It needs the leases that
// others have on it back.
func (c *change) alter(x *inode) error {
	if !x.altered {
		x.Version = c.layout.NextVersion(&x.Attr)
	}
	x.changed, x.altered, x.Ctime = true, true, c.now
	return c.contest(x)
}

// alterData counts a change of a file's bytes or of a directory's entries.
func (c *change) alterData(x *inode) error {
	err := c.alter(x)
	x.Mtime, x.Data = c.now, x.Version
	x.SetTag("")
	return err
}

func (c *change) put(col store.Col, n machine.Ino, suffix []byte, value machine.Wirer) {
	c.rows = append(c.rows, row{col: col, n: n, suffix: suffix, value: value})
}

func (c *change) delete(col store.Col, n machine.Ino, suffix []byte) {
	c.rows = append(c.rows, row{col: col, n: n, suffix: suffix})
}

// commit writes what the command has collected. If leases are in the way it
// writes their recall instead, and says so.
func (c *change) commit() (recalled bool, err error) {
	if len(c.recalls) > 0 {
		return true, c.recall()
	}
	if err := c.data.commit(); err != nil {
		return false, err
	}
	if err := c.settle(); err != nil {
		return false, err
	}
	for _, x := range c.inodes {
		switch {
		case x.ended:
			c.delete(machine.ColInode, x.Ino, nil)
		case x.changed:
			if x.Type == machine.TypeDir && x.Size == 0 { // nothing implies it any more
				x.Flags &^= machine.FlagImplied
			}
			c.rows = append(c.rows, row{machine.ColInode, x.Ino, nil, &x.InodeRec, x.same()})
		}
	}
	if c.fs != nil && c.fs.changed {
		c.put(machine.ColFS, machine.Root, nil, c.fs)
	}
	return false, c.write()
}

// write stores the rows. What a snapshot needs of those that were there is kept.
func (c *change) write() error {
	w := wire.Coder{B: make([]byte, 0, 256)}
	for i := range c.rows {
		r, born := &c.rows[i], machine.SnapshotID(0)
		if versioned(r.col) {
			var err error
			if born, err = c.keep(r); err != nil {
				return err
			}
		}
		if r.value == nil {
			if err := c.updateCopies(r.col, r.suffix, nil); err != nil {
				return err
			}
			c.tx.Delete(r.col, r.n.Key(), r.suffix)
			continue
		}
		w.B = append(w.B[:0], machine.FormatV1)
		if born > 0 {
			w.B[0] = machine.FormatV2
			wire.Uvarint(&w, &born)
		}
		r.value.Wire(&w)
		if err := c.updateCopies(r.col, r.suffix, w.B); err != nil {
			return err
		}
		c.tx.Put(r.col, r.n.Key(), r.suffix, w.B)
	}
	return nil
}

// fsRec is what belongs to a filesystem as a whole.
//
// Format 1: u8 format | uvarint last block of inode numbers | uvarint last
// session | uvarint sessions that are not over | uvarint when Reap last found
// nothing more, ms | u8 whether the filesystem was ended.
type fsRec struct {
	block    uint64
	session  machine.SessionID
	sessions uint64
	reaped   store.Time // see Status
	ended    bool       // see End
	// lingering: a protected session has expired, and no census has found it gone since.
	lingering bool
	changed   bool // not stored
}

func (f *fsRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &f.block)
	wire.Uvarint(c, &f.session)
	wire.Uvarint(c, &f.sessions)
	wire.Uvarint(c, &f.reaped)
	c.Bools(&f.ended, &f.lingering) // the second from cluster version 4
}

// filesystem returns the filesystem's record, unless it was ended; set changed to have it
// stored.
func (c *change) filesystem() (*fsRec, error) {
	if c.fs != nil {
		return c.fs, nil
	}
	f, err := load[fsRec](c.view, machine.ColFS, machine.Root, nil, "filesystem row")
	switch {
	case err != nil:
		return nil, err
	case f == nil:
		return nil, notMade()
	case f.ended:
		return nil, deleted()
	}
	skipRetired(c.layout, f)
	c.fs = f
	return f, nil
}

func notMade() error { return machine.Hinted(stale(machine.Root), "the filesystem has not been made") }
