package machine

import (
	"fmt"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Type is what an inode is. Numbers are stored.
type Type uint8

// The types.
const (
	TypeFile    Type = 1
	TypeDir     Type = 2
	TypeSymlink Type = 3
	TypeFIFO    Type = 4
	TypeSocket  Type = 5
	TypeChar    Type = 6
	TypeBlock   Type = 7
)

var typeNames = [...]string{"nothing", "file", "directory", "symbolic link", "fifo", "socket", "character device", "block device"}

// String returns the type in words.
func (t Type) String() string {
	if int(t) < len(typeNames) {
		return typeNames[t]
	}
	return fmt.Sprintf("type %d", uint8(t))
}

// The bits of [Attr.Mode].
const (
	ModeSetUID = 0o4000
	ModeSetGID = 0o2000
	ModeSticky = 0o1000
	ModePerm   = 0o777
	ModeAll    = 0o7777
)

// Attr is what stat tells of an inode, and more. Times are nanoseconds since the
// Unix epoch.
type Attr struct {
	Ino    Ino
	Type   Type
	Mode   uint16 // permission bits, set-id bits and the sticky bit
	UID    uint32
	GID    uint32
	Links  uint32 // 0: it has no name any more
	Size   uint64 // in bytes; of a directory, the number of its entries
	Mapped uint64 // bytes that are not holes
	Mtime  int64
	Ctime  int64
	Atime  int64 // changes only when it is set
	Btime  int64 // when it was made
	// Version counts the changes of the inode. Data is the Version of the last
	// change of a file's bytes, or of a directory's entries.
	Version uint64
	Data    uint64
	// Parent is a directory's parent, and of other inodes a directory that has a
	// name of it. The root is its own, and that of what has no name.
	Parent Ino
	Device uint32 // of a device
	Target string // of a symbolic link
	// Lent says that a session may have newer bytes and attributes, because it has
	// the lease to write. To see them, ask for a lease to read.
	Lent bool
	// Plain says that there are no extended attributes.
	Plain bool
}

func (a *Attr) Wire(c *wire.Coder) {
	wire.Uvarint(c, &a.Ino)
	a.fields(c)
	c.Bool(&a.Lent)
	c.Bool(&a.Plain)
}

// fields codes what a row has: uvarint type, mode, uid, gid, links, size,
// mapped | i64 mtime | varint ctime, atime, btime less mtime | uvarint version,
// data, parent | of a device uvarint device | of a link its target.
func (a *Attr) fields(c *wire.Coder) {
	wire.Upto(c, &a.Type, TypeBlock)
	wire.Upto(c, &a.Mode, ModeAll)
	wire.Uvarint(c, &a.UID)
	wire.Uvarint(c, &a.GID)
	wire.Uvarint(c, &a.Links)
	wire.Uvarint(c, &a.Size)
	wire.Uvarint(c, &a.Mapped)
	wire.U64(c, &a.Mtime)
	for _, t := range []*int64{&a.Ctime, &a.Atime, &a.Btime} {
		d := *t - a.Mtime
		wire.Varint(c, &d)
		*t = a.Mtime + d
	}
	wire.Uvarint(c, &a.Version)
	wire.Uvarint(c, &a.Data)
	wire.Uvarint(c, &a.Parent)
	switch a.Type {
	case TypeChar, TypeBlock:
		wire.Uvarint(c, &a.Device)
	case TypeSymlink:
		c.Str(&a.Target, MaxTarget)
	}
}

// inodeFlag says what an inode is beside its type, or that it has rows elsewhere, so
// that nobody looks for them in vain.
type inodeFlag uint16

const (
	FlagACL       inodeFlag = 1 << 0  // an access ACL that says more than the mode
	FlagDefault   inodeFlag = 1 << 1  // a default ACL
	FlagXattr     inodeFlag = 1 << 2  // extended attributes, ACLs among them
	FlagLease     inodeFlag = 1 << 3  // a lease row
	FlagWriter    inodeFlag = 1 << 4  // one of the leases is to write
	FlagOpen      inodeFlag = 1 << 5  // it has no name, and sessions have it open
	flagTag       inodeFlag = 1 << 6  // a tag
	FlagStage     inodeFlag = 1 << 7  // it never had a name; see [Stage]
	FlagImplied   inodeFlag = 1 << 8  // a directory that was made for what is in it; see [Path]
	FlagTier      inodeFlag = 1 << 9  // a TierRec
	FlagUncounted inodeFlag = 1 << 10 // it has no name, and is in no total; see uncount
	flagsAll      inodeFlag = 1<<11 - 1
)

// InodeRec is an inode row.
//
// Format 1: u8 format | uvarint flags | [Attr.fields] | of a directory,
// uvarint next file, next cookie, bytes and inodes below, their limits | with
// flagTag the tag | with FlagTier uvarint tier, settled, used | u8 back.
type InodeRec struct {
	Flags inodeFlag
	Attr
	DirRec
	Tag string // of a file's bytes, see [Put]; gone when they change
	TierRec
}

// DirRec is what only a directory has.
type DirRec struct {
	Next   Ino    // of the next file that is made here
	Cookie uint64 // of the next entry
	Below  Usage  // of all that is below the directory
	Limit  Usage  // of below; 0: none
}

func (r *InodeRec) Wire(c *wire.Coder) {
	wire.Upto(c, &r.Flags, flagsAll)
	r.fields(c)
	r.Lent, r.Plain = r.Flags&FlagWriter != 0, r.Flags&FlagXattr == 0
	if r.Type == TypeDir {
		wire.Uvarint(c, &r.Next)
		wire.Uvarint(c, &r.Cookie)
		r.Below.Wire(c)
		r.Limit.Wire(c)
	}
	if r.Flags&flagTag != 0 {
		c.Str(&r.Tag, MaxTag)
	}
	if r.Flags&FlagTier != 0 {
		r.TierRec.Wire(c)
	}
}

// SetTag gives a file's bytes a tag, "" for none.
func (r *InodeRec) SetTag(tag string) {
	r.Tag = tag
	if r.Flags &^= flagTag; tag != "" {
		r.Flags |= flagTag
	}
}

// Usage is an amount of data and of inodes.
type Usage struct {
	Bytes  uint64 // that are not holes; what files share counts for each
	Inodes uint64
}

func (u *Usage) Wire(c *wire.Coder) {
	wire.Uvarint(c, &u.Bytes)
	wire.Uvarint(c, &u.Inodes)
}

// Directory checks that an inode is one.
func (r *InodeRec) Directory() error {
	if r.Type != TypeDir {
		return Refuse(store.KindInvalid, ReasonNotDir, "%v", r.Ino)
	}
	return nil
}

// Columns returns where an inode has rows that replicas get, ascending.
func (r *InodeRec) Columns() []store.Col {
	cols := []store.Col{ColInode}
	switch {
	case r.Type == TypeDir:
		cols = append(cols, ColEntry, ColOrder)
	case r.Mapped > 0:
		cols = append(cols, ColChunk)
	}
	if r.Flags&FlagXattr != 0 {
		cols = append(cols, ColXattr)
	}
	if r.Type != TypeDir && r.Links > 1 {
		cols = append(cols, ColParent)
	}
	return cols
}
