package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Client runs the commands and queries of one filesystem. Every method that takes
// a struct is described there. Errors are [store.Error]s; the constants named
// Reason are the table of those that the machine makes, and those of [store.Rows]
// come as they are. A nil error of a command means that its effect is durable.
//
// A command takes effect once, whatever happens on the way, as long as its context
// does not end: then its outcome is unknown, and it may take effect later. So
// commands that change data are not given a context that ends.
//
// A command that finds leases of other sessions in its way has no effect but to
// recall them, and fails with [ReasonRecall]: repeat it after a moment, see [Insist]. A
// question about what another session has the lease to write to waits until that is given back.
type Client struct {
	rows    store.Rows
	fs      store.NS
	session func() SessionID // see In; may be nil
}

// NewClient returns a client of the filesystem fs, a namespace of [store.KindFile].
func NewClient(rows store.Rows, fs store.NS) *Client { return &Client{rows: rows, fs: fs} }

// In returns a client that looks in the name of a session. It sees the directories that are lent
// to that as the machine has them; all others recall them before they look.
func (c *Client) In(session func() SessionID) *Client { return &Client{c.rows, c.fs, session} }

// looking returns who asks a question.
func (c *Client) looking(who Caller) Caller {
	if c.session != nil {
		who.Session = c.session()
	}
	return who
}

// Message writes a command or query behind its number.
func Message(op Opcode, body Wirer) []byte {
	c := wire.NewWriter(FormatV1)
	wire.Uvarint(c, &op)
	body.Wire(c)
	return c.B
}

// Do runs a command that belongs to an inode; reply may be nil.
func (c *Client) Do(ctx context.Context, n Ino, op Opcode, cmd, reply Wirer, placed ...store.Placed) error {
	b, err := c.rows.Do(ctx, c.fs, n.Key(), Message(op, cmd), placed...)
	if err != nil {
		return err
	}
	a := &Answer{Body: reply}
	if err := decode(b, a, store.KindInternal, "reply"); err != nil {
		return err
	}
	if a.Recalled {
		return Named(Commands.Kinds[op].Name, Hinted(Refuse(store.KindConflict, ReasonRecall, "%v", n), "repeat it after a moment"))
	}
	return nil
}

// ask answers a query that belongs to an inode.
func (c *Client) ask(ctx context.Context, n Ino, op Opcode, q, reply Wirer) error {
	for {
		b, err := c.rows.Ask(ctx, c.fs, n.Key(), Message(op, q))
		if store.ReasonOf(err) == ReasonLent {
			if err = c.reclaim(ctx, err); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		return decode(b, reply, store.KindInternal, "reply")
	}
}

// Format makes the filesystem, if it has not been made, and returns its root.
func (c *Client) Format(ctx context.Context, x *Format) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, Root, OpFormat, x, &a)
}

// Lookup returns the inode that has a name in a directory.
func (c *Client) Lookup(ctx context.Context, who *Caller, dir Ino, name string) (*Attr, error) {
	var a Attr
	return &a, c.ask(ctx, dir, QueryLookup, &AskLookup{c.looking(*who), dir, name}, &a)
}

// Attr returns an inode.
func (c *Client) Attr(ctx context.Context, n Ino) (*Attr, error) {
	return c.Access(ctx, &Caller{}, n, 0)
}

// Access returns an inode if the caller may do with it what he wants. That is what
// open has to ask.
func (c *Client) Access(ctx context.Context, who *Caller, n Ino, want Access) (*Attr, error) {
	var a Attr
	return &a, c.ask(ctx, n, QueryAttr, &AskAttr{c.looking(*who), n, want}, &a)
}

// Entries returns up to max entries of a directory behind a cookie, 0 for the
// first, with their attributes if they are wanted. "." and ".." are not among
// them; cookies up to 2 are theirs.
func (c *Client) Entries(ctx context.Context, dir Ino, after uint64, max int, attrs bool) (*Entries, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	var l Entries
	return &l, c.ask(ctx, dir, QueryEntries, &AskEntries{dir, after, uint32(max), attrs, c.looking(Caller{}).Session}, &l)
}

// Make makes an inode with a name.
func (c *Client) Make(ctx context.Context, x *Make) (*Made, error) {
	var m Made
	return &m, c.Do(ctx, x.Dir, OpMake, x, &m)
}

// Create makes an inode with a name, and leases it.
func (c *Client) Create(ctx context.Context, x *Create) (*Created, error) {
	var r Created
	return &r, c.Do(ctx, x.Dir, OpCreate, x, &r)
}

// Link gives an inode a further name.
func (c *Client) Link(ctx context.Context, x *Link) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Dir, OpLink, x, &a)
}

// Remove removes a name.
func (c *Client) Remove(ctx context.Context, x *Remove) (*Removed, error) {
	var r Removed
	return &r, c.Do(ctx, x.Dir, OpRemove, x, &r)
}

// Rename moves a name.
func (c *Client) Rename(ctx context.Context, x *Rename) (*Renamed, error) {
	var r Renamed
	return &r, c.Do(ctx, x.Dir, OpRename, x, &r)
}

// SetAttr sets attributes of an inode. A file that more than 16 GiB are cut from
// becomes shorter step by step.
func (c *Client) SetAttr(ctx context.Context, x *SetAttr) (*Attr, error) {
	for {
		var a Attr
		if err := c.Do(ctx, x.Ino, OpSetAttr, x, &a); err != nil || x.Set&SetSize == 0 || a.Size <= x.Size {
			return &a, err
		}
	}
}

// SetXattr sets or removes an extended attribute.
func (c *Client) SetXattr(ctx context.Context, x *SetXattr) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Ino, OpSetXattr, x, &a)
}

// Xattr returns the value of an extended attribute.
func (c *Client) Xattr(ctx context.Context, who *Caller, n Ino, name string) ([]byte, error) {
	var l Xattrs
	if err := c.ask(ctx, n, QueryXattrs, &AskXattrs{*who, n, name}, &l); err != nil {
		return nil, err
	}
	if len(l.List) != 1 {
		return nil, NoXattr(n, name)
	}
	return l.List[0].Value, nil
}

// Xattrs returns the extended attributes of an inode.
func (c *Client) Xattrs(ctx context.Context, who *Caller, n Ino) (*Xattrs, error) {
	var l Xattrs
	return &l, c.ask(ctx, n, QueryXattrs, &AskXattrs{*who, n, ""}, &l)
}

// SetLimit limits what may be below a directory.
func (c *Client) SetLimit(ctx context.Context, x *SetLimit) error {
	return Insist(ctx, func() error { return c.Do(ctx, x.Dir, OpSetLimit, x, nil) })
}

// SetUserLimit limits what the inodes of a user may take.
func (c *Client) SetUserLimit(ctx context.Context, x *SetUserLimit) error {
	return Insist(ctx, func() error { return c.Do(ctx, Root, OpSetUserLimit, x, nil) })
}

// Space returns what is below a directory; below [Root], what statfs tells.
func (c *Client) Space(ctx context.Context, dir Ino) (*Space, error) {
	var s Space
	return &s, c.ask(ctx, dir, QuerySpace, &AskSpace{dir}, &s)
}

// Users returns up to max users, from one on.
func (c *Client) Users(ctx context.Context, from uint32, max int) (*Users, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	var l Users
	return &l, c.ask(ctx, Root, QueryUsers, &AskUsers{from, uint32(max)}, &l)
}

// Below returns inodes, if all that are there are below a directory or are it; else the error is
// [ReasonAccess].
func (c *Client) Below(ctx context.Context, dir Ino, inos []Ino) ([]Attr, error) {
	var b Below
	err := c.ask(ctx, dir, QueryBelow, &AskBelow{dir, inos}, &b)
	return b.List, err
}
