package machine

import (
	"cmp"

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

func (x *Write) wire(c *wire.Coder) {
	x.Caller.wire(c)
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

func (w *Written) wire(c *wire.Coder) {
	w.Attr.wire(c)
	wire.Uvarint(c, &w.Off)
	wire.List(c, &w.Compact, MaxSlices*4, func(n *uint32) { wire.Uvarint(c, n) })
}

func (x *Write) apply(c *change) (wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	c.data.placed = append(c.data.placed, x.Blobs...)
	out := &Written{}
	end := n.Size
	for i := range x.Slices {
		s := &x.Slices[i]
		off := s.Off
		if x.Append {
			off = end
		}
		if i == 0 {
			out.Off = off
		}
		if end, err = x.lay(c, n, s, off); err != nil {
			return nil, err
		}
		n.Size = max(n.Size, end)
	}
	if x.Size > MaxSize {
		return nil, tooBig(n.Ino, x.Size)
	}
	n.Size = max(n.Size, x.Size)
	c.dropPrivileges(n)
	if x.Mtime != 0 {
		n.Mtime = max(x.Mtime, n.Btime) // the clock of a mount is not quite this one
	}
	out.Attr, out.Compact = n.Attr, c.data.ragged(n.Ino)
	return out, nil
}

// lay lays a slice at off and returns where it ends.
func (x *Write) lay(c *change, n *inode, s *Slice, off uint64) (end uint64, err error) {
	p, err := s.piece(x.Blobs, x.Home)
	if err != nil {
		return 0, err
	}
	if off > MaxSize || off+uint64(p.len) > MaxSize {
		return 0, tooBig(n.Ino, off)
	}
	p.off = off
	return off + uint64(p.len), c.data.lay(n, p)
}

// piece returns the slice as a piece without a place.
func (s *Slice) piece(blobs []store.Placed, home Ino) (piece, error) {
	if len(s.Data) > 0 {
		n := cmp.Or(s.Len, uint32(len(s.Data)))
		return piece{len: n, data: s.Data, size: n}, nil
	}
	if s.Blob >= len(blobs) || s.Len == 0 || uint64(s.At)+uint64(s.Len) > uint64(blobs[s.Blob].Len) {
		return piece{}, refuse(store.KindInvalid, ReasonBlob, "%d bytes from %d on of blob %d", s.Len, s.At, s.Blob)
	}
	return piece{len: s.Len, ref: blobs[s.Blob].Ref, home: home, at: s.At}, nil
}

func tooBig(n Ino, size uint64) error {
	return refuse(store.KindTooLarge, ReasonSize, "%v with %d bytes", n, size)
}

// file returns a regular file for changing its data.
func (c *change) file(n Ino) (*inode, error) {
	x, err := c.inode(n)
	if err != nil {
		return nil, err
	}
	return x, x.regular()
}

// regular checks that an inode is a regular file.
func (r *inodeRec) regular() error {
	switch r.Type {
	case TypeFile:
		return nil
	case TypeDir:
		return refuse(store.KindInvalid, ReasonIsDir, "%v", r.Ino)
	}
	return refuse(store.KindInvalid, ReasonType, "%v is a %v", r.Ino, r.Type)
}

// ragged returns the chunks of a file that were written and should be compacted.
func (d *data) ragged(n Ino) (out []uint32) {
	for _, k := range d.chunks {
		if k.n != n {
			continue
		}
		if k.prune(); k.changed && k.ragged() {
			out = append(out, k.no)
		}
	}
	return out
}

func (r *chunkRec) ragged() bool {
	inline := 0
	for _, s := range r.inline {
		inline += int(s.size + s.extra)
	}
	return len(r.extents) > FewExtents || inline > FewInline
}
