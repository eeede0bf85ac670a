package machine

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A session that holds the delegation (write lease) of a directory predicts the results of
// operations there, and sends many of them in one [Commit]. The inode numbers that it hands out
// are reserved first. So an operation that is rejected or lost shifts no other's number, and its
// own number never goes to another file.

const (
	// FirstFiles is how many numbers for files come with a delegation, and with a directory that
	// a [Commit] makes: there they start at the directory's own number plus one.
	FirstFiles = 64
	// MaxFiles is how many numbers one [ReserveFiles] may draw.
	MaxFiles = 4096
)

// Numbers is a range of inode numbers for files of one directory.
type Numbers struct {
	First Ino
	Count uint32
}

func (n *Numbers) wire(c *wire.Coder) {
	wire.Uvarint(c, &n.First)
	wire.Upto(c, &n.Count, MaxFiles)
}

// drawFiles reserves up to count numbers; fewer at the end of a block.
func (c *change) drawFiles(dir *inode, count uint32) (*Numbers, error) {
	c.retireBlock(dir)
	first, err := c.fileNumber(dir)
	if err != nil {
		return nil, err
	}
	n := min(Ino(max(count, 1)), blockMask+1-first&blockMask)
	dir.next, dir.changed = first+n, true
	return &Numbers{first, uint32(n)}, nil
}

// Delegate asks for the delegation of a directory. It is not granted while other sessions have
// leases on the directory, nor under a limit on inodes, which open(2) has to report.
type Delegate struct {
	Caller
	Dir Ino
}

func (x *Delegate) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
}

// Delegated is the reply to a [Delegate].
type Delegated struct {
	Granted bool // if not, the other fields are zero
	Dir     Attr
	Files   Numbers
}

func (r *Delegated) wire(c *wire.Coder) {
	if c.Bool(&r.Granted); r.Granted {
		r.Dir.wire(c)
		r.Files.wire(c)
	}
}

func (x *Delegate) apply(c *change) (wirer, error) {
	if s, err := c.snapshots(); err != nil || s.replica {
		return &Delegated{}, err
	}
	dir, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := c.want(dir, true); err != nil || len(c.recalls) > 0 {
		c.recalls = nil
		return &Delegated{}, err
	}
	if limit, err := c.anyLimit(x.Dir, x.UID); err != nil || limit.Inodes > 0 {
		return &Delegated{}, err
	}
	if err := (&Lease{Caller: x.Caller, Write: true}).grant(c, dir); err != nil {
		return nil, err
	}
	files, err := c.drawFiles(dir, FirstFiles)
	if err != nil {
		return nil, err
	}
	return &Delegated{true, dir.Attr, *files}, nil
}

// anyLimit returns the largest limits that apply to a user's files in a directory. A field is 0
// if no limit of that kind applies.
func (c *change) anyLimit(dir Ino, uid uint32) (Usage, error) {
	var limit Usage
	if known, err := c.debtTo(debtee{uid: uid}); err != nil {
		return limit, err
	} else if known != nil {
		limit = known.limit
	} else if limit, err = c.limitsOf(debtee{uid: uid}); err != nil {
		return limit, err
	}
	for {
		if known, err := c.debtTo(debtee{dir: dir}); err != nil {
			return limit, err
		} else if known != nil {
			return limit.larger(known.limit), nil
		}
		d, err := c.dir(dir)
		if err != nil {
			return Usage{}, err
		}
		limit = limit.larger(d.limit)
		if dir == Root || d.Links == 0 {
			return limit, nil
		}
		dir = d.Parent
	}
}

// ReserveFiles draws more numbers for files that a [Commit] will make in a directory.
type ReserveFiles struct {
	Caller
	Dir   Ino
	Count uint32 // at most MaxFiles
}

func (x *ReserveFiles) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Dir)
	wire.Upto(c, &x.Count, MaxFiles)
}

func (x *ReserveFiles) apply(c *change) (wirer, error) {
	dir, err := c.dir(x.Dir)
	if err == nil {
		err = c.settled(dir) // the sender of a Batch counts on the directory's next number
	}
	if err != nil {
		return nil, err
	}
	return c.drawFiles(dir, x.Count)
}

// Commit is a [Batch] whose files have reserved numbers. It needs no delegation: every part is
// checked as its command would be, so it may be sent again in another session.
type Commit struct {
	Batch
	// Acknowledged says that programs were already told that some parts are done. Read leases on
	// what is removed or renamed are then recalled without waiting; otherwise they are in the way,
	// as for any command.
	Acknowledged bool
	// Quota is set by the node that passes the command on, if the account has a quota.
	Quota bool
}

func (x *Commit) wire(c *wire.Coder) {
	x.Batch.wire(c)
	c.Bool(&x.Acknowledged)
	c.Bool(&x.Quota)
}

// Committed is the reply to a [Commit].
type Committed struct {
	Batched
	// Limited says that a quota or limit applies to some part. The next operations may be
	// rejected, so they must not be acknowledged before they are committed.
	Limited bool
}

func (r *Committed) wire(c *wire.Coder) {
	r.Batched.wire(c)
	c.Bool(&r.Limited)
}

// account is what an operation is charged to.
type account struct {
	dir Ino
	uid uint32
}

func (x *Commit) apply(c *change) (wirer, error) {
	limited, checked := x.Quota, map[account]bool{}
	done, err := x.each(c, func(p *Part) (uint64, error) {
		version, err := x.part(c, p)
		if errors.Is(err, errLent) && len(x.Parts) > 1 { // a recall would keep the rows of earlier parts
			err = refuse(store.KindConflict, ReasonRecall, "%v", c.recalls[0].Ino)
		}
		if err != nil || limited {
			return version, err
		}
		a, err := p.account(c)
		if err != nil || checked[a] {
			return version, err
		}
		limit, err := c.anyLimit(a.dir, a.uid)
		limited, checked[a] = limit != Usage{}, true
		return version, err
	})
	if err != nil {
		return nil, err
	}
	return &Committed{*done, limited}, nil
}

// part applies one part. A Make takes the number that was reserved for it.
func (x *Commit) part(c *change, p *Part) (version uint64, err error) {
	m, ok := p.Command.(*Make)
	if !ok || p.Ino == 0 {
		return p.apply(c, x.Session, x.Acknowledged)
	}
	if m.Type == TypeDir {
		if _, err := p.apply(c, x.Session, x.Acknowledged); err != nil {
			return 0, err
		}
		made, err := c.inode(p.Ino)
		if err == nil {
			made.next += FirstFiles
		}
		return 0, err
	}
	dir, err := c.dir(m.Dir)
	if err != nil {
		return 0, err
	}
	if err := c.reservedFile(dir, p.Ino); err != nil {
		return 0, err
	}
	next := dir.next
	defer func() { dir.next = next }()
	dir.next = p.Ino
	return p.apply(c, x.Session, x.Acknowledged)
}

// reservedFile checks the number of a new file: the directory is past it, and no inode has it.
func (c *change) reservedFile(dir *inode, n Ino) error {
	if n&blockMask == 0 || n <= dir.Ino || n >= dir.next {
		return refuse(store.KindInvalid, ReasonArgument, "%v for a file in %v", n, dir.Ino)
	}
	_, err := c.inode(n)
	switch {
	case err == nil:
		return refuse(store.KindConflict, ReasonVersion, "%v, which is there", n)
	case store.ReasonOf(err) == ReasonStale:
		return nil
	}
	return err
}

// account returns the directory and the user that a part was charged to.
func (p *Part) account(c *change) (account, error) {
	var n Ino
	switch x := p.Command.(type) {
	case *Make:
		return account{x.Dir, x.UID}, nil
	case *Remove:
		return account{x.Dir, x.UID}, nil
	case *Rename:
		return account{x.ToDir, x.UID}, nil
	case *Write:
		n = x.Ino
	case *SetAttr:
		n = x.Ino
	}
	i, err := c.inode(n)
	if err != nil {
		return account{}, err
	}
	if i.Type == TypeDir {
		return account{i.Ino, i.UID}, nil
	}
	return account{i.Parent, i.UID}, nil
}

// Commit returns the command, to be changed, if it is a [Commit]; otherwise nil.
func (s *Sent) Commit() *Commit {
	x, _ := s.body.(*Commit)
	return x
}

// Delegate asks for the delegation of a directory.
func (c *Client) Delegate(ctx context.Context, x *Delegate) (*Delegated, error) {
	var r Delegated
	return &r, c.do(ctx, x.Dir, opDelegate, x, &r)
}

// ReserveFiles draws numbers for files in a directory.
func (c *Client) ReserveFiles(ctx context.Context, x *ReserveFiles) (*Numbers, error) {
	var r Numbers
	return &r, c.do(ctx, x.Dir, opReserveFiles, x, &r)
}

// Commit applies operations in their order, all or none.
func (c *Client) Commit(ctx context.Context, x *Commit) (*Committed, error) {
	var placed []store.Placed
	for _, p := range x.Parts {
		if w, ok := p.Command.(*Write); ok {
			placed = append(placed, w.Blobs...)
		}
	}
	var r Committed
	return &r, c.do(ctx, x.home(), opCommit, x, &r, placed...)
}
