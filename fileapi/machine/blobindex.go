package machine

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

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

func (k *BlobKey) Wire(c *wire.Coder) {
	wire.Uvarint(c, &k.Home)
	c.Blob(&k.Blob)
}

func (k BlobKey) CandidateSuffix() []byte { return append(k.Home.Key(), k.Blob[:]...) }

func (k BlobKey) IndexSuffix(p Place) []byte {
	return slices.Concat(k.Blob[:], p.Ino.Key(), Be32(p.Chunk))
}

func (p Place) Compare(q Place) int {
	return cmp.Or(cmp.Compare(p.Ino, q.Ino), cmp.Compare(p.Chunk, q.Chunk))
}

// IndexBlobs adds the next chunks to the blob index, in all their versions, and marks the blobs
// that may be sparse. Other commands maintain the index only for chunks before
// [Compaction.Next], so each version is counted exactly once.
type IndexBlobs struct{}

func (*IndexBlobs) Wire(*wire.Coder) {}

// IndexBlobs takes a step in indexing the chunks that are older than the blob index. Repeat it
// until [Compaction.Indexed] is set.
func (c *Client) IndexBlobs(ctx context.Context) (*Compaction, error) {
	var s Compaction
	return &s, c.Do(ctx, Root, OpIndexBlobs, &IndexBlobs{}, &s)
}
