package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// MaxFirstMaps is the most files that [Client.FirstMaps] takes.
const MaxFirstMaps = 64

// askFirstMaps asks for the maps of the first chunk of several files.
type askFirstMaps struct{ Inos []Ino }

func (x *askFirstMaps) wire(c *wire.Coder) {
	wire.List(c, &x.Inos, MaxFirstMaps, func(n *Ino) { wire.Uvarint(c, n) })
}

type firstMaps struct{ List []Map }

func (l *firstMaps) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxFirstMaps, func(m *Map) { m.wire(c) })
}

func (x *askFirstMaps) read(v view) (wirer, error) {
	out, size := &firstMaps{}, 0
	for _, n := range x.Inos {
		got, err := (&askMap{n, 0, ChunkSize}).read(v)
		if err != nil {
			return nil, err
		}
		m := got.(*Map)
		out.List = append(out.List, *m)
		if size += m.Bytes(); size > pageBytes {
			break
		}
	}
	return out, nil
}

// Bytes returns about how much memory the map takes.
func (m *Map) Bytes() (n int) {
	const extentBytes = 96
	for i := range m.Chunks {
		for _, e := range m.Chunks[i].Extents {
			n += extentBytes + len(e.Data)
		}
	}
	return n
}

// FirstMaps is [Client.Map] for the first chunk of several files, none of them in a snapshot. It
// returns the maps in their order, as many as fit a reply. An older release answers with
// [store.KindUnknownFormat], and a mount that may not read one of them gets [store.KindDenied].
func (c *Client) FirstMaps(ctx context.Context, files []Ino) ([]Map, error) {
	var l firstMaps
	err := c.ask(ctx, files[0], queryFirstMaps, &askFirstMaps{files}, &l)
	return l.List, err
}
