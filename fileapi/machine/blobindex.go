package machine

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Two derived columns let compaction work in proportion to the garbage. colBlobIndex leads from a
// blob to the chunks that refer to it. colCandidate lists the blobs that may be worth rewriting.
// Neither decides when a blob is deleted: only the counts in colBlob do.
//
// Both are maintained from a filesystem's first [Client.IndexBlobs] or [ClaimCompaction] on, so
// log entries from before that apply as they always did. IndexBlobs adds the chunks that existed.

// SmallBlob is the size below which the engine keeps a blob as full copies, which takes more
// space than an erasure code.
const SmallBlob = store.SmallBlob

// Dense reports whether a blob of size bytes has enough live ones to be left alone: five sixths.
// Dense blobs take at most 1.2 times their live bytes, which leaves room for headers, padding and
// encryption within the promised 1.3.
func Dense(live, size int) bool { return 6*live >= 5*size }

// BlobKey is the address of a blob's row.
type BlobKey struct {
	Home Ino // the inode under whose key the blob was stored
	Blob store.BlobID
}

func (k *BlobKey) wire(c *wire.Coder) {
	wire.Uvarint(c, &k.Home)
	c.Blob(&k.Blob)
}

func (k BlobKey) candidateSuffix() []byte { return append(k.Home.Key(), k.Blob[:]...) }

func (k BlobKey) indexSuffix(p Place) []byte {
	return slices.Concat(k.Blob[:], p.Ino.Key(), be32(p.Chunk))
}

// key returns the address of the row of a blob that a chunk of the file n refers to.
func (s *source) key(n Ino) BlobKey { return BlobKey{cmp.Or(s.home, n), s.ref.Blob} }

func (p Place) compare(q Place) int {
	return cmp.Or(cmp.Compare(p.Ino, q.Ino), cmp.Compare(p.Chunk, q.Chunk))
}

// candidateRec marks a blob for examination.
//
// Format 1: u8 format | uvarint round | uvarint percent.
type candidateRec struct {
	round   uint64 // [Compaction.Round] at the blob's last change
	percent uint8  // upper bound of its live share: shared bytes count for each extent
}

func (r *candidateRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.round)
	wire.Upto(c, &r.percent, 100)
}

// tracker updates the index and the candidates for one command.
type tracker struct {
	c     *change
	state *Compaction
	// backfill says that the changes describe chunks that were there before the index.
	backfill bool
}

// track records what a command did to one blob. sum is the total of changes, after commitBlob.
func (t *tracker) track(changes []*blobChange, sum *blobChange) error {
	if t.state.Round == 0 {
		return nil
	}
	key := BlobKey{sum.home, sum.ref.Blob}
	if err := t.index(key, changes, sum.fresh); err != nil {
		return err
	}
	if sum.row != nil && sum.row.names == 0 {
		return t.c.dropCandidate(key, t.state.Round+1)
	}
	var removed, added []Span
	fragment := false
	for _, b := range changes {
		if b.sign < 0 {
			removed = append(removed, b.spans...)
		} else {
			added = append(added, b.spans...)
			fragment = fragment || !b.alone && b.ref.Len < SmallBlob
		}
	}
	// live is a lower bound: chunks that the command did not touch may refer to more.
	live := Union(added)
	lost, first := !live.covers(Union(removed)), sum.fresh || t.backfill
	sparse := (lost || first) && !Dense(live.Bytes(), int(sum.ref.Len))
	if !sparse && (!first || !fragment) {
		return nil
	}
	if lost && t.state.Touched != t.state.Round {
		t.state.Touched = t.state.Round
		t.c.put(colCompaction, Root, nil, t.state)
	}
	return t.mark(key, sum.row)
}

// mark makes a blob a candidate. r is its row if the command has changed that.
func (t *tracker) mark(key BlobKey, r *blobRec) (err error) {
	if r == nil {
		if r, err = load[blobRec](t.c.view, colBlob, key.Home, key.Blob[:], "blob row"); r == nil || err != nil {
			return err
		}
	}
	t.c.put(colCandidate, t.c.layout.Region(key.Home), key.candidateSuffix(), &candidateRec{t.state.Round, uint8(min(100, 100*r.bytes/uint64(r.len)))})
	return nil
}

// dropCandidate removes a blob from the candidates if it last changed before a round.
func (c *change) dropCandidate(key BlobKey, before uint64) error {
	r, err := load[candidateRec](c.view, colCandidate, c.layout.Region(key.Home), key.candidateSuffix(), "candidate row")
	if r != nil && r.round < before {
		c.delete(colCandidate, c.layout.Region(key.Home), key.candidateSuffix())
	}
	return err
}

// index updates how many versions of each chunk refer to a blob. A fresh blob has no rows yet.
func (t *tracker) index(key BlobKey, changes []*blobChange, fresh bool) error {
	slices.SortStableFunc(changes, func(a, b *blobChange) int { return a.place.compare(b.place) })
	for i := 0; i < len(changes); {
		p, versions := changes[i].place, int64(0)
		for ; i < len(changes) && changes[i].place == p; i++ {
			versions += changes[i].sign
		}
		if versions == 0 || !t.state.Indexed && p.compare(t.state.Next) >= 0 {
			continue
		}
		suffix := key.indexSuffix(p)
		if !fresh {
			r, err := load[countRec](t.c.view, colBlobIndex, key.Home, suffix, "blob index row")
			if err != nil {
				return err
			}
			if r != nil {
				versions += int64(r.names)
			}
		}
		if versions > 0 {
			t.c.put(colBlobIndex, key.Home, suffix, &countRec{uint32(versions)})
		} else {
			t.c.delete(colBlobIndex, key.Home, suffix)
		}
	}
	return nil
}

// eachReferrer calls f for the chunks that refer to a blob in any version, from a place on.
func (v view) eachReferrer(key BlobKey, from Place, f func(Place) (stop bool, err error)) error {
	return v.walk(colBlobIndex, key.Home, key.indexSuffix(from), func(suffix, _ []byte) (bool, error) {
		rest, ok := bytes.CutPrefix(suffix, key.Blob[:])
		if !ok {
			return true, nil
		}
		return f(Place{inoOf(rest), suffix32(rest[8:])})
	})
}

// chunkVersion is a chunk row: the present one, or one that snapshots keep.
type chunkVersion struct {
	Place
	chunkRec
	col    store.Col // colChunk or colOld
	suffix []byte
	born   SnapshotID
}

func readChunkVersion(p Place, col store.Col, suffix, row []byte) (*chunkVersion, error) {
	k := &chunkVersion{Place: p, col: col, suffix: bytes.Clone(suffix), born: bornOf(row)}
	return k, decodeRow(row, &k.chunkRec, "chunk row")
}

// work is the cost of handling the version, in units of [stepCompaction].
func (k *chunkVersion) work() int { return 1 + len(k.blobs) + len(k.extents)/FewExtents }

// chunkVersions returns all versions of a chunk.
func (v view) chunkVersions(p Place) (all []*chunkVersion, err error) {
	add := func(col store.Col, suffix, row []byte) error {
		k, err := readChunkVersion(p, col, suffix, row)
		all = append(all, k)
		return err
	}
	row, ok, err := v.rd.Get(colChunk, p.Ino.Key(), be32(p.Chunk))
	if ok {
		err = add(colChunk, be32(p.Chunk), row)
	}
	if err != nil {
		return nil, err
	}
	if s, err := v.snapshots(); err != nil || s.last == 0 {
		return all, err
	}
	prefix := append([]byte{byte(colChunk)}, be32(p.Chunk)...)
	err = v.walk(colOld, p.Ino, prefix, func(suffix, row []byte) (bool, error) {
		if !bytes.HasPrefix(suffix, prefix) {
			return true, nil
		}
		return false, add(colOld, suffix, row)
	})
	return all, err
}
