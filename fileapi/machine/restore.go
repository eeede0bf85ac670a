package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// TrashKey identifies a name in the trash.
type TrashKey struct {
	Removed store.Time
	Ino     Ino
	Dir     Ino
	Name    string
}

// RestoreName takes any name out of the trash, and gives its inode a name that is free. The names
// of one inode can be restored in any order.
type RestoreName struct {
	TrashKey
	Last   store.Time // when the inode lost its last name, if it has none
	ToDir  Ino
	ToName string
	Mtime  int64 // that ToDir gets; 0: the current time
}

func (x *RestoreName) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Removed)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxName)
	wire.Uvarint(c, &x.Last)
	wire.Uvarint(c, &x.ToDir)
	c.Str(&x.ToName, MaxText)
	wire.U64(c, &x.Mtime)
}

// CopyDirectory makes an empty directory with the owner, mode and extended attributes of another.
// A restore to another path needs it for the directories that were never removed.
type CopyDirectory struct {
	From Ino
	Dir  Ino
	Name string
}

func (x *CopyDirectory) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.From)
	wire.Uvarint(c, &x.Dir)
	c.Str(&x.Name, MaxText)
}

// RestoreName takes a name out of the trash.
func (c *Client) RestoreName(ctx context.Context, x *RestoreName) error {
	return c.Do(ctx, x.ToDir, OpRestoreName, x, nil)
}

// CopyDirectory makes a directory like another.
func (c *Client) CopyDirectory(ctx context.Context, x *CopyDirectory) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Dir, OpCopyDirectory, x, &a)
}
