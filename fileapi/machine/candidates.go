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
	wire.List(c, v, MaxCandidates, func(k *BlobKey) { k.Wire(c) })
}

// ListCandidates selects blobs that may be worth rewriting.
type ListCandidates struct {
	From    BlobKey // [Candidates.Next] of the previous page
	Before  uint64  // only blobs that last changed before this round
	Percent uint8   // only blobs of which at most this share is live
}

func (x *ListCandidates) Wire(c *wire.Coder) {
	x.From.Wire(c)
	wire.Uvarint(c, &x.Before)
	wire.Upto(c, &x.Percent, 100)
}

// Candidates is a page of blobs, ordered by their home. It may be empty although more follow.
type Candidates struct {
	List []BlobKey
	Next BlobKey // zero: this is the last page
}

func (l *Candidates) Wire(c *wire.Coder) {
	wireBlobKeys(c, &l.List)
	l.Next.Wire(c)
}

// DropCandidates removes blobs from the candidates, except those that changed in the round Before
// or later: their examination may have missed that change.
type DropCandidates struct {
	Before uint64
	List   []BlobKey // at most MaxCandidates
}

func (x *DropCandidates) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Before)
	wireBlobKeys(c, &x.List)
}

// BlobUse is what files, snapshots and the trash still need of a blob.
type BlobUse struct {
	Ref  store.Ref // zero: nothing refers to the blob any more
	Live Spans
	Inos []Ino // of the files that refer to it, ascending
	Tier Tier  // the warmest of these files
	// Neighbors are, for a blob below SmallBlob, some other small ones in the same chunks.
	Neighbors []BlobKey

	Next Place // where the next page begins; zero: there is none
}

func (u *BlobUse) Wire(c *wire.Coder) {
	c.Blob(&u.Ref.Blob)
	wire.Uvarint(c, &u.Ref.Len)
	wire.Uvarint(c, &u.Ref.CRC)
	u.Live.Wire(c, store.MaxBlob)
	wire.List(c, &u.Inos, StepCompaction, func(n *Ino) { wire.Uvarint(c, n) })
	wire.Upto(c, &u.Tier, TierCount-1)
	wireBlobKeys(c, &u.Neighbors)
	u.Next.Wire(c)
}

// AskBlobUse examines the chunks that refer to a blob, from a place on.
type AskBlobUse struct {
	BlobKey
	From Place
}

func (x *AskBlobUse) Wire(c *wire.Coder) {
	x.BlobKey.Wire(c)
	x.From.Wire(c)
}

// Candidates returns a page of blobs that may be worth rewriting.
func (c *Client) Candidates(ctx context.Context, x *ListCandidates) (*Candidates, error) {
	var l Candidates
	return &l, c.ask(ctx, Root, QueryCandidates, x, &l)
}

// DropCandidates removes blobs that were examined from the candidates.
func (c *Client) DropCandidates(ctx context.Context, x *DropCandidates) error {
	return c.Do(ctx, Root, OpDropCandidates, x, nil)
}

// BlobUse returns what is live in a blob, once [Compaction.Indexed] is set. A blob that many
// chunks share takes several queries, so the result may miss concurrent changes; [Relocate] is
// safe against that.
func (c *Client) BlobUse(ctx context.Context, key BlobKey) (*BlobUse, error) {
	all := &BlobUse{Tier: TierCount - 1}
	for q := (AskBlobUse{BlobKey: key}); ; {
		var u BlobUse
		if err := c.ask(ctx, key.Home, QueryBlobUse, &q, &u); err != nil || u.Ref.Len == 0 {
			return &u, err
		}
		all.Ref, all.Tier = u.Ref, min(all.Tier, u.Tier)
		all.Live = Union(append(all.Live, u.Live...))
		all.Inos = append(all.Inos, u.Inos...)
		if len(u.Neighbors) > len(all.Neighbors) {
			all.Neighbors = u.Neighbors
		}
		q.From = u.Next
		if u.Next == (Place{}) {
			all.Inos = slices.Compact(all.Inos)
			return all, nil
		}
	}
}
