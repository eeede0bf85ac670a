package machine

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// indexBlobs adds the next chunks to the blob index, in all their versions, and marks the blobs
// that may be sparse. Other commands maintain the index only for chunks before
// [Compaction.Next], so each version is counted exactly once.
type indexBlobs struct{}

func (*indexBlobs) wire(*wire.Coder) {}

func (*indexBlobs) apply(c *change) (wirer, error) {
	s, err := c.activeCompaction()
	if err != nil || s.Indexed {
		return s, err
	}
	var found []*chunkVersion
	from := s.Next
	s.Indexed, s.Next = true, Place{}
	for _, col := range []store.Col{colChunk, colOld} {
		some, next, err := c.scanChunks(col, from)
		if err != nil {
			return nil, err
		}
		found = append(found, some...)
		if next != nil && (s.Indexed || next.compare(s.Next) < 0) {
			s.Indexed, s.Next = false, *next
		}
	}
	existing := data{c: c} // never committed: the blob rows count these extents already
	for _, k := range found {
		if s.Indexed || k.compare(s.Next) < 0 {
			existing.count(k.Place, &k.chunkRec, 1)
		}
	}
	c.put(colCompaction, Root, nil, s)
	t := &tracker{c: c, state: s, backfill: true}
	return s, existing.eachBlob(t.track)
}

// scanChunks returns a step's worth of the chunk versions in colChunk or colOld, from a place on.
// They are all that the column has before next, which is nil at its end.
func (v view) scanChunks(col store.Col, from Place) (found []*chunkVersion, next *Place, err error) {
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
	if col == colOld {
		prefix = []byte{byte(colChunk)}
	}
	work, last := 0, from
	for ok := it.SeekGE(from.Ino.Key(), slices.Concat(prefix, be32(from.Chunk))); ok; {
		at, of := Place{Ino: inoOf(it.Key())}, colChunk
		if col == colOld {
			of = store.Col(it.Suffix()[0])
		}
		switch {
		case of == colChunk:
			at.Chunk = suffix32(it.Suffix()[len(prefix):])
		case of > colChunk:
			at.Ino++
		}
		if work >= stepCompaction && at != last {
			return found, &at, nil
		}
		if last = at; of != colChunk {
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

// IndexBlobs takes a step in indexing the chunks that are older than the blob index. Repeat it
// until [Compaction.Indexed] is set.
func (c *Client) IndexBlobs(ctx context.Context) (*Compaction, error) {
	var s Compaction
	return &s, c.do(ctx, Root, opIndexBlobs, &indexBlobs{}, &s)
}
