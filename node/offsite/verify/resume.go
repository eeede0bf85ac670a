package verify

import (
	"context"

	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/store"
)

// A full read can take days, so it can continue an interrupted one, even of an earlier point. It needs
// only a cursor: the damage that was found before has marks, and marked objects are read again.

// checkpointBlobs is about how many blobs are read between two checkpoints, if a directory has fewer.
const checkpointBlobs = 250

// checkPart checks the blobs of a part, with checkpoints if those are wanted.
func (c *checker) checkPart(ctx context.Context, part archive.Part, needed map[store.BlobID]uint32, total int) error {
	if c.Checkpoint == nil {
		return c.checkBlobs(ctx, part, needed, total)
	}
	for step, blobs := range part.Split(needed, checkpointBlobs) {
		if err := c.checkBlobs(ctx, step, blobs, total); err != nil {
			return err
		}
		if !c.Unmarked && step.End() > c.Resume.Directories {
			c.Checkpoint(step.End())
		}
	}
	return nil
}

// readBefore reports whether the interrupted check has read a blob.
func (c *checker) readBefore(part archive.Part, id store.BlobID) bool {
	return part.End() <= c.Resume.Directories && int64(id.Created()) < int64(store.TimeOf(c.Resume.Point).CreatedSeconds())
}
