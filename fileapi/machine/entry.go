package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// EntryRec is an entry of a directory, found by its name.
//
// Format 1: u8 format | uvarint ino | uvarint type | uvarint cookie.
type EntryRec struct {
	Ino    Ino
	Typ    Type
	Cookie uint64
}

func (e *EntryRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &e.Ino)
	wire.Upto(c, &e.Typ, TypeBlock)
	wire.Uvarint(c, &e.Cookie)
}

// OrderRec is the same entry, found by its cookie.
//
// Format 1: u8 format | uvarint ino | uvarint type | name.
type OrderRec struct {
	Ino  Ino
	Typ  Type
	Name string
}

func (o *OrderRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &o.Ino)
	wire.Upto(c, &o.Typ, TypeBlock)
	c.Str(&o.Name, MaxName)
}

func CheckName(name string) error {
	switch {
	case len(name) > MaxName:
		return Refuse(store.KindTooLarge, ReasonLong, "name of %d bytes", len(name))
	case name == "" || name == "." || name == "..":
		return Refuse(store.KindInvalid, ReasonArgument, "name %q", name)
	}
	for i := range len(name) {
		if name[i] == '/' || name[i] == 0 {
			return Refuse(store.KindInvalid, ReasonArgument, "name %q", name)
		}
	}
	return nil
}

// CountRec is how many names a directory has of an inode with several. An inode
// with one name has none of these rows: its Parent says it.
//
// Format 1: u8 format | uvarint names.
type CountRec struct{ Names uint32 }

func (r *CountRec) Wire(c *wire.Coder) { wire.Uvarint(c, &r.Names) }
