package machine

import "github.com/cairn-storage/cairn/internal/wire"

// Create is a Make that gives the session a lease to read what it makes, so that its maker
// need not ask for that, or for the directory.
type Create struct{ Make }

// Created is what a Create returns. There is no lease if the inode existed.
type Created struct {
	Made
	Dir Attr // the directory as it is now
}

func (r *Created) wire(c *wire.Coder) {
	r.Made.wire(c)
	r.Dir.wire(c)
}

func (x *Create) apply(c *change) (wirer, error) {
	r, err := x.Make.apply(c)
	if err != nil {
		return nil, err
	}
	out := &Created{Made: *r.(*Made)}
	d, err := c.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	out.Dir = d.Attr
	if out.Existed {
		return out, nil
	}
	n, err := c.inode(out.Ino)
	if err != nil {
		return nil, err
	}
	return out, (&Lease{Caller: x.Caller}).grant(c, n)
}
