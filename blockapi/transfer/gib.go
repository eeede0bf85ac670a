package transfer

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// getMap reads which data the chunks of a GiB have.
func (a *Archive) getMap(ctx context.Context, at ref) ([]ref, error) {
	if at == "" {
		return make([]ref, chunksAMap), nil
	}
	var m []ref
	err := a.getDocument(ctx, at, asMap, &m)
	if err == nil && len(m) != chunksAMap {
		err = a.damaged(at, errors.New("it is not a chunk map"))
	}
	return m, err
}

// gib stores what is new in a GiB, and notes its map.
func (e *export) gib(ctx context.Context, number int) error {
	mine := number < len(e.m.Maps) // an earlier attempt did it
	if !mine {
		e.m.Maps = append(e.m.Maps, "")
		if number < len(e.base) {
			e.m.Maps[number] = e.base[number]
		}
	}
	old, err := e.getMap(ctx, e.m.Maps[number])
	lost := store.Is(err, store.KindCorrupt)
	if err != nil && !lost {
		return err
	}
	if lost {
		old = make([]ref, chunksAMap)
	}
	next := slices.Clone(old)
	g, within := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for i := range next {
		chunk := number*chunksAMap + i
		switch {
		case !mine && !e.since && !e.touched[chunk]:
			next[i] = ""
		case lost, !mine && e.touched[chunk], old[i] != "" && !e.there.has(old[i]):
			g.Go(func() (err error) {
				next[i], err = e.chunk(within, chunk, old[i])
				return err
			})
		}
	}
	if err := g.Wait(); err != nil {
		return err
	}
	e.progress.Done.Add(chunksAMap * ChunkSize)
	return e.note(ctx, number, next, !lost && slices.Equal(next, old))
}

// note puts the map of a GiB into the manifest, and stores it unless it is as before.
func (e *export) note(ctx context.Context, number int, m []ref, same bool) (err error) {
	used := 0
	for _, r := range m {
		if r != "" {
			used++
		}
	}
	e.m.Data += int64(used) * ChunkSize
	switch {
	case used == 0:
		e.m.Maps[number] = ""
	case !same:
		e.m.Maps[number], err = e.putDocument(ctx, e.day, asMap, m)
	}
	return err
}

// packedSize is enough for a packed chunk, whatever it has.
const packedSize = ChunkSize + 64<<10

// chunk stores a chunk, unless it is zeroes or is stored already.
func (e *export) chunk(ctx context.Context, number int, old ref) (ref, error) {
	plain, buf := arena.Get(ChunkSize), arena.Get(packedSize)
	defer arena.Put(plain)
	defer arena.Put(buf)
	if err := e.src.Read(ctx, number, plain); err != nil {
		return "", err
	}
	e.progress.Read.Add(ChunkSize)
	if plain[0] == 0 && bytes.Equal(plain[1:], plain[:len(plain)-1]) {
		return "", nil
	}
	packed := e.key.Pack(buf, plain, asData)
	r := refOf(e.day, packed)
	switch {
	case old.sum() == r.sum() && e.there.has(old):
		return old, nil
	case e.there.has(r):
		return r, nil
	}
	e.progress.Sent.Add(int64(len(packed)))
	return r, e.bucket.Put(ctx, e.dataKey(r), packed)
}
