package backup

import (
	"sync/atomic"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
)

// kind says what a record is. Numbers are stored.
type kind uint8

const (
	kindBegin kind = 1 // an inode, in the directory that was begun last and has not ended
	kindData  kind = 2 // bytes of the file that was begun; what none has is a hole
	kindEnd   kind = 3 // of the inode that was begun last
	kindLink  kind = 4 // a further name of an inode that has ended
)

// maxData is the most bytes of a file in one record.
const maxData = 1 << 20

// record is a step of a walk through a tree.
//
// Format 1: u8 kind, and then for
//
//	begin   name | uvarint ino, links, type, mode, uid, gid, size, device | target |
//	        u64 atime, mtime | list of name, value
//	data    uvarint offset | bytes
//	link    name | uvarint ino
type record struct {
	kind   kind
	name   string
	attr   machine.Attr // its Ino is what links know it by
	xattrs []machine.Xattr
	off    int64
	data   []byte
}

func (r *record) wire(c *wire.Coder) {
	wire.U8(c, &r.kind)
	switch r.kind {
	case kindBegin, kindLink:
		c.Str(&r.name, machine.MaxName)
		wire.Uvarint(c, &r.attr.Ino)
		if r.kind == kindBegin {
			r.wireInode(c)
		}
	case kindData:
		wire.Uvarint(c, &r.off)
		c.Bytes(&r.data, maxData)
		c.Require(r.off >= 0)
	default:
		c.Require(r.kind == kindEnd)
	}
}

// wireInode does not use the coding of package machine, which changes with the rows.
func (r *record) wireInode(c *wire.Coder) {
	a := &r.attr
	wire.Uvarint(c, &a.Links)
	wire.Upto(c, &a.Type, machine.TypeBlock)
	wire.Upto(c, &a.Mode, machine.ModeAll)
	wire.Uvarint(c, &a.UID)
	wire.Uvarint(c, &a.GID)
	wire.Upto(c, &a.Size, machine.MaxSize)
	wire.Uvarint(c, &a.Device)
	c.Str(&a.Target, machine.MaxTarget)
	wire.U64(c, &a.Atime)
	wire.U64(c, &a.Mtime)
	wire.List(c, &r.xattrs, machine.MaxXattrs, func(x *machine.Xattr) {
		c.Str(&x.Name, machine.MaxXattrName)
		c.Bytes(&x.Value, machine.MaxXattr)
	})
}

// linked reports whether an inode has several names.
func linked(a *machine.Attr) bool { return a.Type != machine.TypeDir && a.Links > 1 }

// Progress is how much of a tree was gone through. It may be read while it changes.
type Progress struct{ Inodes, Bytes atomic.Uint64 }

func (p *Progress) count(r *record) {
	if r.kind == kindBegin {
		p.Inodes.Add(1)
	}
	p.Bytes.Add(uint64(len(r.data)))
}
