package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// This file has a command that releases up to 0.3.0 wrote to their logs. [RestoreName] replaces it.

// Restore gives an inode in the trash the name back that it had last. The directory must be
// there: if it is in the trash too, it comes first.
type Restore struct {
	Removed store.Time
	Ino     Ino
}

func (x *Restore) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Removed)
	wire.Uvarint(c, &x.Ino)
}
