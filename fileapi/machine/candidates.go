package machine

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// MaxCandidates bounds a page of candidates, and the neighbors of a blob.
const MaxCandidates = 256

func wireBlobKeys(c *wire.Coder, v *[]BlobKey) {
	wire.List(c, v, MaxCandidates, func(k *BlobKey) { k.wire(c) })
}

// ListCandidates selects blobs that may be worth rewriting.
type ListCandidates struct {
	From    BlobKey // [Candidates.Next] of the previous page
	Before  uint64  // only blobs that last changed before this round
	Percent uint8   // only blobs of which at most this share is live
}

func (x *ListCandidates) wire(c *wire.Coder) {
	x.From.wire(c)
	wire.Uvarint(c, &x.Before)
	wire.Upto(c, &x.Percent, 100)
}

// Candidates is a page of blobs, ordered by their home. It may be empty although more follow.
type Candidates struct {
	List []BlobKey
	Next BlobKey // zero: this is the last page
}

func (l *Candidates) wire(c *wire.Coder) {
	wireBlobKeys(c, &l.List)
	l.Next.wire(c)
}

func (x *ListCandidates) read(v view) (wirer, error) {
	out, seen := &Candidates{}, 0
	return out, v.eachIndexed(colCandidate, x.From.candidateSuffix(), func(suffix, value []byte) (bool, error) {
		key := BlobKey{inoOf(suffix), store.BlobID(suffix[8:])}
		if seen++; seen > stepPaths || len(out.List) == MaxCandidates {
			out.Next = key
			return true, nil
		}
		var r candidateRec
		err := decodeRow(value, &r, "candidate row")
		if r.round < x.Before && r.percent <= x.Percent {
			out.List = append(out.List, key)
		}
		return false, err
	})
}

// DropCandidates removes blobs from the candidates, except those that changed in the round Before
// or later: their examination may have missed that change.
type DropCandidates struct {
	Before uint64
	List   []BlobKey // at most MaxCandidates
}

func (x *DropCandidates) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Before)
	wireBlobKeys(c, &x.List)
}

func (x *DropCandidates) apply(c *change) (wirer, error) {
	for _, key := range x.List {
		if err := c.dropCandidate(key, x.Before); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// BlobUse is what files, snapshots and the trash still need of a blob.
type BlobUse struct {
	Ref  store.Ref // zero: nothing refers to the blob any more
	Live Spans
	Inos []Ino // of the files that refer to it, ascending
	Tier Tier  // the warmest of these files
	// Neighbors are, for a blob below SmallBlob, some other small ones in the same chunks.
	Neighbors []BlobKey

	next Place // where the next page begins; zero: there is none
}

func (u *BlobUse) wire(c *wire.Coder) {
	c.Blob(&u.Ref.Blob)
	wire.Uvarint(c, &u.Ref.Len)
	wire.Uvarint(c, &u.Ref.CRC)
	u.Live.wire(c, store.MaxBlob)
	wire.List(c, &u.Inos, stepCompaction, func(n *Ino) { wire.Uvarint(c, n) })
	wire.Upto(c, &u.Tier, tiers-1)
	wireBlobKeys(c, &u.Neighbors)
	u.next.wire(c)
}

// askBlobUse examines the chunks that refer to a blob, from a place on.
type askBlobUse struct {
	BlobKey
	From Place
}

func (x *askBlobUse) wire(c *wire.Coder) {
	x.BlobKey.wire(c)
	x.From.wire(c)
}

func (x *askBlobUse) read(v view) (wirer, error) {
	if m, ok := v.rd.(*moment); ok { // a replica: rows that it does not show yet count too
		v.rd = m.Reader
	}
	r, err := load[blobRec](v, colBlob, x.Home, x.Blob[:], "blob row")
	if err != nil || r == nil {
		return &BlobUse{}, err
	}
	out, work := &BlobUse{Ref: store.Ref{Blob: x.Blob, Len: r.len, CRC: r.crc}, Tier: tiers - 1}, 0
	err = v.eachReferrer(x.BlobKey, x.From, func(p Place) (bool, error) {
		if work >= stepCompaction {
			out.next = p
			return true, nil
		}
		versions, err := v.chunkVersions(p)
		if err != nil {
			return true, err
		}
		work++
		for _, k := range versions {
			work += k.work()
			out.addChunk(k)
		}
		return false, out.addFile(v, p.Ino)
	})
	out.Live = Union(out.Live)
	return out, err
}

func (u *BlobUse) addChunk(k *chunkVersion) {
	for _, e := range k.extents {
		if e.src.ref == u.Ref {
			u.Live = append(u.Live, Span{e.at, e.len})
		}
	}
	if u.Ref.Len >= SmallBlob {
		return
	}
	for _, s := range k.blobs {
		key := s.key(k.Ino)
		if s.ref.Len < SmallBlob && s.ref != u.Ref && len(u.Neighbors) < MaxCandidates && !slices.Contains(u.Neighbors, key) {
			u.Neighbors = append(u.Neighbors, key)
		}
	}
}

func (u *BlobUse) addFile(v view, n Ino) error {
	if last := len(u.Inos) - 1; last >= 0 && u.Inos[last] == n {
		return nil
	}
	u.Inos = append(u.Inos, n)
	r, err := v.inode(n)
	switch {
	case err == nil:
		u.Tier = min(u.Tier, r.tier)
	case store.ReasonOf(err) == ReasonStale: // only snapshots have it, and they record no tier
		u.Tier, err = TierStandard, nil
	}
	return err
}

// Candidates returns a page of blobs that may be worth rewriting.
func (c *Client) Candidates(ctx context.Context, x *ListCandidates) (*Candidates, error) {
	var l Candidates
	return &l, c.ask(ctx, Root, queryCandidates, x, &l)
}

// DropCandidates removes blobs that were examined from the candidates.
func (c *Client) DropCandidates(ctx context.Context, x *DropCandidates) error {
	return c.do(ctx, Root, opDropCandidates, x, nil)
}

// BlobUse returns what is live in a blob, once [Compaction.Indexed] is set. A blob that many
// chunks share takes several queries, so the result may miss concurrent changes; [Relocate] is
// safe against that.
func (c *Client) BlobUse(ctx context.Context, key BlobKey) (*BlobUse, error) {
	all := &BlobUse{Tier: tiers - 1}
	for q := (askBlobUse{BlobKey: key}); ; {
		var u BlobUse
		if err := c.ask(ctx, key.Home, queryBlobUse, &q, &u); err != nil || u.Ref.Len == 0 {
			return &u, err
		}
		all.Ref, all.Tier = u.Ref, min(all.Tier, u.Tier)
		all.Live, all.Inos = Union(append(all.Live, u.Live...)), append(all.Inos, u.Inos...)
		if len(u.Neighbors) > len(all.Neighbors) {
			all.Neighbors = u.Neighbors
		}
		if q.From = u.next; u.next == (Place{}) {
			all.Inos = slices.Compact(all.Inos)
			return all, nil
		}
	}
}
