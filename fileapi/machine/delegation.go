package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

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

func (n *Numbers) Wire(c *wire.Coder) {
	wire.Uvarint(c, &n.First)
	wire.Upto(c, &n.Count, MaxFiles)
}

// Delegate asks for the delegation of a directory. It is not granted while other sessions have
// leases on the directory, nor under a limit on inodes, which open(2) has to report.
type Delegate struct {
	Caller
	Dir Ino
}

func (x *Delegate) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
}

// Delegated is the reply to a [Delegate].
type Delegated struct {
	Granted bool // if not, the other fields are zero
	Dir     Attr
	Files   Numbers
}

func (r *Delegated) Wire(c *wire.Coder) {
	if c.Bool(&r.Granted); r.Granted {
		r.Dir.Wire(c)
		r.Files.Wire(c)
	}
}

// ReserveFiles draws more numbers for files that a [Commit] will make in a directory.
type ReserveFiles struct {
	Caller
	Dir   Ino
	Count uint32 // at most MaxFiles
}

func (x *ReserveFiles) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	wire.Upto(c, &x.Count, MaxFiles)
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

func (x *Commit) Wire(c *wire.Coder) {
	x.Batch.Wire(c)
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

func (r *Committed) Wire(c *wire.Coder) {
	r.Batched.Wire(c)
	c.Bool(&r.Limited)
}

// Commit returns the command, to be changed, if it is a [Commit]; otherwise nil.
func (s *Sent) Commit() *Commit {
	x, _ := s.Body.(*Commit)
	return x
}

// Delegate asks for the delegation of a directory.
func (c *Client) Delegate(ctx context.Context, x *Delegate) (*Delegated, error) {
	var r Delegated
	return &r, c.Do(ctx, x.Dir, OpDelegate, x, &r)
}

// ReserveFiles draws numbers for files in a directory.
func (c *Client) ReserveFiles(ctx context.Context, x *ReserveFiles) (*Numbers, error) {
	var r Numbers
	return &r, c.Do(ctx, x.Dir, OpReserveFiles, x, &r)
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
	return &r, c.Do(ctx, x.Route(), OpCommit, x, &r, placed...)
}
