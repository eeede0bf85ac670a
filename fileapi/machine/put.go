package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Put makes a file with all that is in it and gives it the name that a path leads to, in one
// step: others see what had the name before, or the whole file. It replaces a file if the
// user may write to that, and leaves it its owner, mode and ACL; who has the old one open
// keeps it, and its other names stay as they are.
type Put struct {
	By
	Path
	Expected
	// Directory makes a directory instead, which is there for itself from then on, if it was
	// implied before.
	Directory bool
	// Data, or else the whole Blobs, one behind the other, are the bytes. Home is the inode
	// under whose key the blobs were stored.
	Data  []byte // at most MaxInline
	Blobs []store.Placed
	Home  Ino
	// From, if set, is the name of a file in a stage, which is taken from there instead. The
	// stage ends.
	From  string
	Stage StageID
	// Tag is anything that is true as long as the bytes are these.
	Tag    string
	Xattrs []Xattr // of "user."
}

func (x *Put) Wire(c *wire.Coder) {
	x.By.Wire(c)
	x.Path.Wire(c)
	x.Expected.Wire(c)
	c.Bool(&x.Directory)
	c.Bytes(&x.Data, MaxInline)
	wirePlaced(c, &x.Blobs, MaxPut)
	wire.Uvarint(c, &x.Home)
	c.Str(&x.From, MaxText)
	x.Stage.Wire(c)
	c.Str(&x.Tag, MaxTag)
	wireXattrs(c, &x.Xattrs)
}

// Drop removes the file that a path leads to, and with Directory a directory: one that is not
// empty stays, implied, until what is in it is gone.
type Drop struct {
	By
	Path
	Expected
	Directory bool
}

func (x *Drop) Wire(c *wire.Coder) {
	x.By.Wire(c)
	x.Path.Wire(c)
	x.Expected.Wire(c)
	c.Bool(&x.Directory)
}
