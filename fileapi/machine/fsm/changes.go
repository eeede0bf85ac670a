package fsm

import (
	"bytes"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// addChange adds a row as v has it.
func addChange(p *machine.Changes, v view, at machine.RowPlace) error {
	p.Size += 32 + len(at.Suffix)
	if at.Col == machine.ColInline {
		return nil
	}
	if at.Col == machine.ColChunk {
		no := suffix32(at.Suffix)
		k, size, err := v.chunkMap(at.Ino, no, 0, machine.MaxSize)
		k.Chunk = no
		p.Chunks = append(p.Chunks, machine.ChangedChunk{Ino: at.Ino, ChunkMap: k})
		p.Size += size
		for _, e := range k.Extents {
			p.Data += uint64(e.Len)
		}
		return err
	}
	row, ok, err := v.rd.Get(at.Col, at.Ino.Key(), at.Suffix)
	if err != nil {
		return err
	}
	r := machine.ChangedRow{RowPlace: at}
	if ok {
		r.Value = at.Empty()
		err = machine.DecodeRow(row, r.Value, "row")
	}
	p.Rows = append(p.Rows, r)
	p.Size += len(row)
	return err
}

func readChanges(x *machine.AskChanges, v view) (machine.Wirer, error) {
	s, err := v.snapshots()
	if err == nil {
		_, err = v.unnamed(x.At)
	}
	if err != nil || s.replica || x.Since != 0 && x.Since != s.base {
		return nil, notFollowed(err)
	}
	f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
	if err != nil || f == nil {
		return nil, notFollowed(err)
	}
	out := &machine.Changes{Block: f.block, Most: int(x.Max)}
	if x.Since == 0 {
		return out, allRows(x, v, out)
	}
	return out, changedRows(x, v, out)
}

// changedRows lists what the index has of the snapshots from the base on. A row may be in that
// several times, under another snapshot each, so a page ends with a snapshot.
func changedRows(x *machine.AskChanges, v view, out *machine.Changes) error {
	from, then := x.From, v.as(x.At)
	if len(from) == 0 {
		from = machine.BE64(uint64(x.Since))
	}
	first := machine.SnapshotID(0)
	return v.eachIndexed(machine.ColKept, from, func(suffix, _ []byte) (bool, error) {
		id := machine.SnapshotID(suffix64(suffix, 0))
		if first == 0 {
			first = id
		}
		if id >= x.At {
			return true, nil
		}
		if id != first || out.Full() {
			out.Next = bytes.Clone(suffix)
			return true, nil
		}
		return false, addChange(out, then, machine.RowPlace{Col: store.Col(suffix[16]), Ino: machine.InoOf(suffix[8:]), Suffix: bytes.Clone(suffix[17:])})
	})
}
