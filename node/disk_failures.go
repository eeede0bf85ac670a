package node

import (
	"bytes"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// A disk that fails often refuses the mark in its own superblock too. So the node records the
// failure in its identity, until a reopening has moved the mark to the superblock.

// recordTimeout is how long the record of a failure waits for a descriptor.
const recordTimeout = 3 * time.Second

func (h hexBytes) is(uuid [16]byte) bool { return bytes.Equal(h, uuid[:]) }

func (s *diskSet) recordFailure(uuid [16]byte, path string) {
	err := diskfs.Retry(recordTimeout, func() error {
		return s.stored.amend(func(id *Identity) { id.FailedDisks = append(withoutDisk(id.FailedDisks, uuid), uuid[:]) })
	})
	if err != nil {
		s.log.Error("cannot record that a disk has failed", "disk", path, "err", err)
	}
}

func withoutDisk(all []hexBytes, uuid [16]byte) []hexBytes {
	return slices.DeleteFunc(all, func(h hexBytes) bool { return h.is(uuid) })
}
