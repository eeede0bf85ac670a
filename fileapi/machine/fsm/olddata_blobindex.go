package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// This file backfills the blob index for the chunks that the first release wrote, which had no index.
// A new filesystem has no chunks, so its backfill ends with the first command.

func applyIndexBlobs(_ *machine.IndexBlobs, c *change) (machine.Wirer, error) {
	s, err := c.activeCompaction()
	if err != nil || s.Indexed {
		return s, err
	}
	var found []*chunkVersion
	from := s.Next
	s.Indexed, s.Next = true, machine.Place{}
	for _, col := range []store.Col{machine.ColChunk, machine.ColOld} {
		some, next, err := c.scanChunks(col, from)
		if err != nil {
			return nil, err
		}
		found = append(found, some...)
		if next != nil && (s.Indexed || next.Compare(s.Next) < 0) {
			s.Indexed, s.Next = false, *next
		}
	}
	existing := data{c: c} // never committed: the blob rows count these extents already
	for _, k := range found {
		if s.Indexed || k.Compare(s.Next) < 0 {
			existing.count(k.Place, &k.chunkRec, 1)
		}
	}
	c.put(machine.ColCompaction, machine.Root, nil, s)
	t := &tracker{c: c, state: s, backfill: true}
	return s, existing.eachBlob(t.track)
}

// scanChunks returns a step's worth of the chunk versions in ColChunk or ColOld, from a place on.
// They are all that the column has before next, which is nil at its end.
func (v view) scanChunks(col store.Col, from machine.Place) (found []*chunkVersion, next *machine.Place, err error) {
	it, err := v.rd.Iter(col, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if cerr := it.Close(); err == nil {
			err = cerr
		}
	}()
	var prefix []byte
	if col == machine.ColOld {
		prefix = []byte{byte(machine.ColChunk)}
	}
	work, last := 0, from
	for ok := it.SeekGE(from.Ino.Key(), slices.Concat(prefix, machine.Be32(from.Chunk))); ok; {
		at := machine.Place{Ino: machine.InoOf(it.Key())}
		of := machine.ColChunk
		if col == machine.ColOld {
			of = store.Col(it.Suffix()[0])
		}
		switch {
		case of == machine.ColChunk:
			at.Chunk = suffix32(it.Suffix()[len(prefix):])
		case of > machine.ColChunk:
			at.Ino++
		}
		if work >= machine.StepCompaction && at != last {
			return found, &at, nil
		}
		last = at
		if of != machine.ColChunk {
			work++
			ok = it.SeekGE(at.Ino.Key(), prefix)
			continue
		}
		k, err := readChunkVersion(at, col, it.Suffix(), it.Value())
		if err != nil {
			return nil, nil, err
		}
		found, work = append(found, k), work+k.work()
		ok = it.Next()
	}
	return found, nil, nil
}
