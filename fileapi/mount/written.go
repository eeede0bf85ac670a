package mount

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// written returns where the bytes of a file are after a command that wrote all that it has;
// nil if there is more. So who reads what he has just written need not ask.
func written(x *machine.Write, w *machine.Written) *machine.Map {
	m := &machine.Map{Size: w.Size, Data: w.Data, Next: machine.MaxSize}
	at, size := w.Off, uint64(0)
	extents := make([]machine.Extent, 0, len(x.Slices))
	for i := range x.Slices {
		s := &x.Slices[i]
		e := machine.Extent{Off: s.Off, Len: s.Len, At: s.At, Data: slices.Clone(s.Data)}
		if x.Append {
			e.Off = at
		}
		if len(s.Data) == 0 {
			e.Blob = x.Blobs[s.Blob].Ref
		}
		if e.Off < at {
			return nil // it lies over another, or is out of order
		}
		at = e.Off + uint64(e.Len)
		size += uint64(e.Len)
		extents = append(extents, e)
	}
	if size != w.Mapped {
		return nil
	}
	m.Chunks = []machine.ChunkMap{{Extents: extents}}
	return m
}
