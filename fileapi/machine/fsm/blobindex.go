package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Two derived columns let compaction work in proportion to the garbage. ColBlobIndex leads from a
// blob to the chunks that refer to it. ColCandidate lists the blobs that may be worth rewriting.
// Neither decides when a blob is deleted: only the counts in ColBlob do.
//
// Both are maintained from a filesystem's first [machine.Client.IndexBlobs] or [machine.ClaimCompaction] on, so
// log entries from before that apply as they always did. IndexBlobs adds the chunks that existed.

// key returns the address of the row of a blob that a chunk of the file n refers to.
func (s *source) key(n machine.Ino) machine.BlobKey {
	return machine.BlobKey{Home: cmp.Or(s.home, n), Blob: s.ref.Blob}
}

// candidateRec marks a blob for examination.
//
// Format 1: u8 format | uvarint round | uvarint percent.
type candidateRec struct {
	round   uint64 // [machine.Compaction.Round] at the blob's last change
	percent uint8  // upper bound of its live share: shared bytes count for each extent
}

func (r *candidateRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.round)
	wire.Upto(c, &r.percent, 100)
}

// tracker updates the index and the candidates for one command.
type tracker struct {
	c     *change
	state *machine.Compaction
	// backfill says that the changes describe chunks that were there before the index.
	backfill bool
}

// track records what a command did to one blob. sum is the total of changes, after commitBlob.
func (t *tracker) track(changes []*blobChange, sum *blobChange) error {
	if t.state.Round == 0 {
		return nil
	}
	key := machine.BlobKey{Home: sum.home, Blob: sum.ref.Blob}
	if err := t.index(key, changes, sum.fresh); err != nil {
		return err
	}
	if sum.row != nil && sum.row.names == 0 {
		return t.c.dropCandidate(key, t.state.Round+1)
	}
	var removed, added []machine.Span
	fragment := false
	for _, b := range changes {
		if b.sign < 0 {
			removed = append(removed, b.spans...)
		} else {
			added = append(added, b.spans...)
			fragment = fragment || !b.alone && b.ref.Len < machine.SmallBlob
		}
	}
	// live is a lower bound: chunks that the command did not touch may refer to more.
	live := machine.Union(added)
	lost := !live.Covers(machine.Union(removed))
	first := sum.fresh || t.backfill
	sparse := (lost || first) && !machine.Dense(live.Bytes(), int(sum.ref.Len))
	if !sparse && (!first || !fragment) {
		return nil
	}
	if lost && t.state.Touched != t.state.Round {
		t.state.Touched = t.state.Round
		t.c.put(machine.ColCompaction, machine.Root, nil, t.state)
	}
	return t.mark(key, sum.row)
}

// mark makes a blob a candidate. r is its row if the command has changed that.
func (t *tracker) mark(key machine.BlobKey, r *blobRec) (err error) {
	if r == nil {
		r, err = load[blobRec](t.c.view, machine.ColBlob, key.Home, key.Blob[:], "blob row")
		if r == nil || err != nil {
			return err
		}
	}
	t.c.put(machine.ColCandidate, t.c.layout.Region(key.Home), key.CandidateSuffix(), &candidateRec{t.state.Round, uint8(min(100, 100*r.bytes/uint64(r.len)))})
	return nil
}

// dropCandidate removes a blob from the candidates if it last changed before a round.
func (c *change) dropCandidate(key machine.BlobKey, before uint64) error {
	r, err := load[candidateRec](c.view, machine.ColCandidate, c.layout.Region(key.Home), key.CandidateSuffix(), "candidate row")
	if r != nil && r.round < before {
		c.delete(machine.ColCandidate, c.layout.Region(key.Home), key.CandidateSuffix())
	}
	return err
}

// index updates how many versions of each chunk refer to a blob. A fresh blob has no rows yet.
func (t *tracker) index(key machine.BlobKey, changes []*blobChange, fresh bool) error {
	slices.SortStableFunc(changes, func(a, b *blobChange) int { return a.place.Compare(b.place) })
	for i := 0; i < len(changes); {
		p, versions := changes[i].place, int64(0)
		for ; i < len(changes) && changes[i].place == p; i++ {
			versions += changes[i].sign
		}
		if versions == 0 || !t.state.Indexed && p.Compare(t.state.Next) >= 0 {
			continue
		}
		suffix := key.IndexSuffix(p)
		if !fresh {
			r, err := load[machine.CountRec](t.c.view, machine.ColBlobIndex, key.Home, suffix, "blob index row")
			if err != nil {
				return err
			}
			if r != nil {
				versions += int64(r.Names)
			}
		}
		if versions > 0 {
			t.c.put(machine.ColBlobIndex, key.Home, suffix, &machine.CountRec{Names: uint32(versions)})
		} else {
			t.c.delete(machine.ColBlobIndex, key.Home, suffix)
		}
	}
	return nil
}

// eachReferrer calls f for the chunks that refer to a blob in any version, from a place on.
func (v view) eachReferrer(key machine.BlobKey, from machine.Place, f func(machine.Place) (stop bool, err error)) error {
	return v.walk(machine.ColBlobIndex, key.Home, key.IndexSuffix(from), func(suffix, _ []byte) (bool, error) {
		rest, ok := bytes.CutPrefix(suffix, key.Blob[:])
		if !ok {
			return true, nil
		}
		return f(machine.Place{Ino: machine.InoOf(rest), Chunk: suffix32(rest[8:])})
	})
}

// chunkVersion is a chunk row: the present one, or one that snapshots keep.
type chunkVersion struct {
	machine.Place
	chunkRec
	col    store.Col // ColChunk or ColOld
	suffix []byte
	born   machine.SnapshotID
}

func readChunkVersion(p machine.Place, col store.Col, suffix, row []byte) (*chunkVersion, error) {
	k := &chunkVersion{Place: p, col: col, suffix: bytes.Clone(suffix), born: bornOf(row)}
	return k, machine.DecodeRow(row, &k.chunkRec, "chunk row")
}

// work is the cost of handling the version, in units of [machine.StepCompaction].
func (k *chunkVersion) work() int { return 1 + len(k.blobs) + len(k.extents)/machine.FewExtents }

// chunkVersions returns all versions of a chunk.
func (v view) chunkVersions(p machine.Place) (all []*chunkVersion, err error) {
	add := func(col store.Col, suffix, row []byte) error {
		k, err := readChunkVersion(p, col, suffix, row)
		all = append(all, k)
		return err
	}
	row, ok, err := v.rd.Get(machine.ColChunk, p.Ino.Key(), machine.Be32(p.Chunk))
	if ok {
		err = add(machine.ColChunk, machine.Be32(p.Chunk), row)
	}
	if err != nil {
		return nil, err
	}
	if s, err := v.snapshots(); err != nil || s.last == 0 {
		return all, err
	}
	prefix := append([]byte{byte(machine.ColChunk)}, machine.Be32(p.Chunk)...)
	err = v.walk(machine.ColOld, p.Ino, prefix, func(suffix, row []byte) (bool, error) {
		if !bytes.HasPrefix(suffix, prefix) {
			return true, nil
		}
		return false, add(machine.ColOld, suffix, row)
	})
	return all, err
}
