package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readMap(x *machine.AskMap, v view) (machine.Wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	end := min(x.Off+x.Len, r.Size)
	out := &machine.Map{Size: r.Size, Data: r.Data, Next: x.Off + x.Len}
	if x.Off >= end {
		return out, nil
	}
	chunks, more, err := v.chunks(r, uint32(x.Off/machine.ChunkSize), uint32((end-1)/machine.ChunkSize), machine.StepChunks)
	if more {
		out.Next = uint64(chunks[len(chunks)-1]+1) * machine.ChunkSize
	}
	size := 0
	for _, no := range chunks {
		if size > machine.PageBytes {
			out.Next = uint64(no) * machine.ChunkSize
			break
		}
		k, n, err := v.chunkMap(x.Ino, no, x.Off, end)
		if err != nil {
			return nil, err
		}
		if size += n; len(k.Extents) > 0 {
			out.Chunks = append(out.Chunks, k)
		}
	}
	return out, err
}

// chunkMap returns the extents of a chunk that have something of [from, to), and
// about how many bytes a reply with them takes.
func (v view) chunkMap(n machine.Ino, no uint32, from, to uint64) (k machine.ChunkMap, size int, err error) {
	r, err := load[chunkRec](v, machine.ColChunk, n, machine.Be32(no), "chunk row")
	if err != nil || r == nil {
		return k, 0, err
	}
	base := uint64(no) * machine.ChunkSize
	k = machine.ChunkMap{Chunk: no, Version: r.version}
	for _, e := range r.extents {
		if base+uint64(e.end()) <= from || base+uint64(e.off) >= to {
			continue
		}
		x := machine.Extent{Off: base + uint64(e.off), Len: e.len, Blob: e.src.ref, At: e.at}
		if e.src.inline() {
			b, err := v.bytes(n, no, e.src)
			if err != nil {
				return k, 0, err
			}
			if x.Data = b; e.src.extra == 0 {
				x.Data, x.At = b[e.at:][:e.len], 0
			}
		}
		k.Extents = append(k.Extents, x)
		size += 32 + len(x.Data)
	}
	return k, size, nil
}

func readSeek(x *machine.AskSeek, v view) (machine.Wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	nothing := machine.Refuse(store.KindNotFound, machine.ReasonEnd, "%v from %d on", x.Ino, x.Off)
	if x.Off >= r.Size {
		return nil, nothing
	}
	at, seen, done := x.Off, 0, false
	err = v.walk(machine.ColChunk, x.Ino, machine.Be32(uint32(x.Off/machine.ChunkSize)), func(suffix, value []byte) (bool, error) {
		seen++
		if seen > machine.StepChunks {
			return true, nil
		}
		var k chunkRec
		if err := machine.DecodeRow(value, &k, "chunk row"); err != nil {
			return true, err
		}
		at, done = seekStep(x, at, uint64(suffix32(suffix))*machine.ChunkSize, &k)
		return done, nil
	})
	switch {
	case err != nil:
		return nil, err
	case seen > machine.StepChunks:
		return &machine.Found{Off: at, More: true}, nil
	case at >= r.Size || !done && !x.Hole:
		if x.Hole {
			return &machine.Found{Off: r.Size}, nil
		}
		return nil, nothing
	}
	return &machine.Found{Off: at}, nil
}

// seekStep looks for data, or a hole, from at on in the chunk at base. Without any, it
// returns where to look on.
func seekStep(x *machine.AskSeek, at, base uint64, k *chunkRec) (uint64, bool) {
	if x.Hole && at < base {
		return at, true
	}
	at = max(at, base)
	for _, e := range k.extents {
		lo, hi := base+uint64(e.off), base+uint64(e.end())
		switch {
		case hi <= at:
		case x.Hole && lo > at:
			return at, true
		case x.Hole:
			at = hi
		default:
			return max(at, lo), true
		}
	}
	if x.Hole && at < base+machine.ChunkSize {
		return at, true
	}
	return max(at, base+machine.ChunkSize), false
}

func readFirstMaps(x *machine.AskFirstMaps, v view) (machine.Wirer, error) {
	out, size := &machine.FirstMaps{}, 0
	for _, n := range x.Inos {
		got, err := readMap(&machine.AskMap{Ino: n, Off: 0, Len: machine.ChunkSize}, v)
		if err != nil {
			return nil, err
		}
		m := got.(*machine.Map)
		out.List = append(out.List, *m)
		size += m.Bytes()
		if size > machine.PageBytes {
			break
		}
	}
	return out, nil
}
