package fsm

import (
	"cmp"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyWrite(x *machine.Write, c *change) (machine.Wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	c.data.placed = append(c.data.placed, x.Blobs...)
	out := &machine.Written{}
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
		end, err = laySlice(x, c, n, s, off)
		if err != nil {
			return nil, err
		}
		n.Size = max(n.Size, end)
	}
	if x.Size > machine.MaxSize {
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

// laySlice lays a slice at off and returns where it ends.
func laySlice(x *machine.Write, c *change, n *inode, s *machine.Slice, off uint64) (end uint64, err error) {
	p, err := slicePiece(s, x.Blobs, x.Home)
	if err != nil {
		return 0, err
	}
	if off > machine.MaxSize || off+uint64(p.len) > machine.MaxSize {
		return 0, tooBig(n.Ino, off)
	}
	p.off = off
	return off + uint64(p.len), c.data.lay(n, p)
}

// slicePiece returns the slice as a piece without a place.
func slicePiece(s *machine.Slice, blobs []store.Placed, home machine.Ino) (piece, error) {
	if len(s.Data) > 0 {
		n := cmp.Or(s.Len, uint32(len(s.Data)))
		return piece{len: n, data: s.Data, size: n}, nil
	}
	if s.Blob >= len(blobs) || s.Len == 0 || uint64(s.At)+uint64(s.Len) > uint64(blobs[s.Blob].Len) {
		return piece{}, machine.Refuse(store.KindInvalid, machine.ReasonBlob, "%d bytes from %d on of blob %d", s.Len, s.At, s.Blob)
	}
	return piece{len: s.Len, ref: blobs[s.Blob].Ref, home: home, at: s.At}, nil
}

func tooBig(n machine.Ino, size uint64) error {
	return machine.Refuse(store.KindTooLarge, machine.ReasonSize, "%v with %d bytes", n, size)
}

// file returns a regular file for changing its data.
func (c *change) file(n machine.Ino) (*inode, error) {
	x, err := c.inode(n)
	if err != nil {
		return nil, err
	}
	return x, x.Regular()
}

// ragged returns the chunks of a file that were written and should be compacted.
func (d *data) ragged(n machine.Ino) (out []uint32) {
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
	return len(r.extents) > machine.FewExtents || inline > machine.FewInline
}

func applyWriteAttr(x *machine.WriteAttr, c *change) (machine.Wirer, error) {
	if x.Then.Set&machine.SetSize != 0 {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "size of %v", x.Ino)
	}
	r, err := applyWrite(&x.Write, c)
	if err != nil {
		return nil, err
	}
	x.Then.Ino, x.Then.Session = x.Ino, x.Session
	c.who = x.Then.Sender()
	a, err := applySetAttr(&x.Then, c)
	if err != nil {
		return nil, err
	}
	out := r.(*machine.Written)
	out.Attr = *a.(*machine.Attr)
	return out, nil
}
