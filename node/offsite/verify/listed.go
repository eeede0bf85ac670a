package verify

import (
	"context"
	"hash/maphash"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxWords bounds the memory of a blobFilter to 64 MiB.
const maxWords = 8 << 20

// blobFilter is a Bloom filter of the blobs that a point lists. Up to 8 million, it takes one other
// blob in 5,000 for listed, and each check errs about different ones.
type blobFilter struct {
	seed  maphash.Seed
	words []uint64
}

func newBlobFilter(blobs int64) *blobFilter {
	return &blobFilter{maphash.MakeSeed(), make([]uint64, min(blobs+1<<16, maxWords))}
}

func (f *blobFilter) locate(id store.BlobID) (word *uint64, bits uint64) {
	hash := maphash.Bytes(f.seed, id[:])
	for range 5 {
		bits |= 1 << (hash % 64)
		hash /= 64
	}
	return &f.words[hash%uint64(len(f.words))], bits
}

func (f *blobFilter) add(id store.BlobID) {
	word, bits := f.locate(id)
	*word |= bits
}

func (f *blobFilter) mayHave(id store.BlobID) bool {
	word, bits := f.locate(id)
	return *word&bits == bits
}

// checkRefs reads a page of rows, and notes the blobs that they need and the point does not list.
func (c *checker) checkRefs(ctx context.Context, page string) error {
	rows, err := c.point.Rows(ctx, &pb.OffsitePage{Name: page})
	for _, row := range rows {
		if row.Value == nil {
			continue
		}
		_, _, refs, err := meta.RefsOfExported(c.Machines, row.Key, row.Value)
		if err != nil {
			return err
		}
		for _, ref := range refs {
			if id := ref.Blob.Stored(); !c.listed.mayHave(id) {
				c.count(&archive.Damage{Name: c.point.BlobName(id), Unlisted: true})
			}
		}
	}
	return err
}
