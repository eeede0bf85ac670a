package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Slice is a stretch of a file with new bytes: Data, or Len bytes from At on of
// one of the command's blobs.
type Slice struct {
	Off uint64 // not of an append
	// Data is at most MaxInline. If it is longer than Len it is sealed, as an encrypted
	// filesystem has it: only who has the key can take it apart, so it stays whole.
	Data []byte
	Len  uint32 // 0: that of Data
	Blob int    // in Write.Blobs
	At   uint32
}

// Write puts slices over what a file has there. It takes no permission: the file
// was opened for writing.
type Write struct {
	Caller
	Ino Ino
	// Append lays the slices one behind the other at the end of the file, wherever
	// that is when the command is applied.
	Append bool
	Slices []Slice
	// Blobs are the receipts of what the slices name. A blob may be named by later
	// writes too, also of other files, as long as anything names it.
	Blobs []store.Placed
	// Home is the inode under whose key the blobs were stored; 0: Ino.
	Home Ino
	// Size is how long the file is at least afterwards. With no slices this is what
	// fallocate does: space is not set aside.
	Size uint64
	// Mtime is when the data was written, if that was a while ago; 0: now.
	Mtime int64
}

func (x *Write) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	c.Bool(&x.Append)
	wireSlices(c, &x.Slices)
	wirePlaced(c, &x.Blobs, MaxBlobs)
	wire.Uvarint(c, &x.Home)
	wire.Uvarint(c, &x.Size)
	wire.U64(c, &x.Mtime)
}

func wireSlices(c *wire.Coder, v *[]Slice) {
	wire.List(c, v, MaxSlices, func(s *Slice) {
		wire.Uvarint(c, &s.Off)
		c.Bytes(&s.Data, MaxInline)
		wire.Uvarint(c, &s.Len)
		if len(s.Data) > 0 {
			c.Require(int(s.Len) <= len(s.Data))
			return
		}
		blob := uint32(s.Blob)
		wire.Upto(c, &blob, MaxBlobs)
		wire.Uvarint(c, &s.At)
		s.Blob = int(blob)
	})
}

// wirePlaced codes what a command says of its blobs; the rest of the receipts is
// for the host.
func wirePlaced(c *wire.Coder, v *[]store.Placed, most int) {
	refs := make([]store.Ref, 0, len(*v))
	for _, p := range *v {
		refs = append(refs, p.Ref)
	}
	c.Refs(&refs, most)
	if c.Reading {
		*v = make([]store.Placed, len(refs))
		for i, r := range refs {
			(*v)[i].Ref = r
		}
	}
}

// Written is what a Write returns.
type Written struct {
	Attr
	Off uint64 // where the first slice is
	// Compact are the chunks, of those written, that have too many extents or too
	// much that is not in blobs. Read them and call [Client.Compact] soon.
	Compact []uint32
}

func (w *Written) Wire(c *wire.Coder) {
	w.Attr.Wire(c)
	wire.Uvarint(c, &w.Off)
	wire.List(c, &w.Compact, MaxSlices*4, func(n *uint32) { wire.Uvarint(c, n) })
}

// Regular checks that an inode is a regular file.
func (r *InodeRec) Regular() error {
	switch r.Type {
	case TypeFile:
		return nil
	case TypeDir:
		return Refuse(store.KindInvalid, ReasonIsDir, "%v", r.Ino)
	}
	return Refuse(store.KindInvalid, ReasonType, "%v is a %v", r.Ino, r.Type)
}

// WriteAttr is a Write and then a SetAttr of the same file in the same session, both or
// neither: whoever unpacks a file does one behind the other. It does not set the size.
type WriteAttr struct {
	Write
	Then SetAttr
}

func (x *WriteAttr) Wire(c *wire.Coder) {
	x.Write.Wire(c)
	x.Then.Wire(c)
}

// Discard puts blobs that were stored in vain into the delete queue. Otherwise they would stay
// for a day, as orphans. It is safe while the outcome of the command that was to refer to them is
// unknown: blobs that are in use are left alone, and a command that comes later is refused.
type Discard struct {
	Home  Ino // under whose key the blobs were stored
	Blobs []store.Placed
}

func (x *Discard) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Home)
	wirePlaced(c, &x.Blobs, MaxBlobs)
}

// Discard frees blobs that no file refers to.
func (c *Client) Discard(ctx context.Context, home Ino, blobs ...store.Placed) error {
	return c.Do(ctx, home, OpDiscard, &Discard{home, blobs}, nil, blobs...)
}
