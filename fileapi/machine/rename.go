package machine

import "github.com/cairn-storage/cairn/internal/wire"

// Rename moves an entry, within a directory or to another, and replaces what has
// the new name. At no time is there none or both.
type Rename struct {
	Caller
	Dir    Ino
	Name   string
	ToDir  Ino
	ToName string
	// NoReplace refuses a name that is taken. Exchange swaps two entries.
	NoReplace bool
	Exchange  bool
	// Open says that the session has open what is replaced; see [Remove].
	Open bool
}

func (x *Rename) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
	wire.Uvarint(c, &x.ToDir)
	c.Str(&x.ToName, MaxText)
	c.Bool(&x.NoReplace)
	c.Bool(&x.Exchange)
	c.Bool(&x.Open)
}

// Renamed tells what was moved, and what had the new name, if anything had.
type Renamed struct {
	Moved Ino
	Other Removed
}

func (r *Renamed) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Moved)
	r.Other.Wire(c)
}

// Expect changes the attributes of both directories, which may be one, of what is moved, and of
// other, which has the new name, nil if nothing has, to what x will make of them. It returns false,
// and changes nothing, if more than attributes decides, or if x will be refused.
func (x *Rename) Expect(from, to, moved, other *Attr, now int64) bool {
	switch {
	case !x.mayWriteTo(from), !x.mayWriteTo(to), x.MayRemove(from, moved) != nil, !moved.only(), CheckName(x.ToName) != nil,
		x.Exchange, moved == other, moved.Type == TypeDir && from != to: // a loop, and who may write to it
		return false
	case other != nil:
		if x.NoReplace || x.MayRemove(to, other) != nil || !other.only() || other.Type == TypeDir || moved.Type == TypeDir {
			return false
		}
		to.left(other, now)
		other.unnamed(now)
	}
	from.left(moved, now)
	to.entered(moved, now)
	moved.Parent, moved.Ctime = to.Ino, now
	return true
}
