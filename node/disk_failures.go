package node

import (
	"bytes"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/version"
)

// A disk that fails often refuses the mark in its own superblock too. So the node records the
// failure in its identity, until a reopening has moved the mark to the superblock.

// recordTimeout is how long the record of a failure waits for a descriptor.
const recordTimeout = 3 * time.Second

func (h hexBytes) is(uuid [16]byte) bool { return bytes.Equal(h, uuid[:]) }

// hasFailed reports whether the node has recorded a failure of a disk.
func (n *Node) hasFailed(uuid [16]byte) (bool, error) {
	id, err := LoadIdentity(n.cfg.Dir)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(id.FailedDisks, func(h hexBytes) bool { return h.is(uuid) }), nil
}

// recordFailure does nothing while a rollback is possible: release 0.2.0 would ignore the record.
func (n *Node) recordFailure(uuid [16]byte, path string) {
	if n.ClusterVersion() < version.V4 {
		return
	}
	err := diskfs.Retry(recordTimeout, func() error {
		return n.amend(func(id *Identity) { id.FailedDisks = append(withoutDisk(id.FailedDisks, uuid), uuid[:]) })
	})
	if err != nil {
		n.log.Error("cannot record that a disk has failed", "disk", path, "err", err)
	}
}

func (n *Node) forgetFailure(uuid [16]byte) error {
	return n.amend(func(id *Identity) { id.FailedDisks = withoutDisk(id.FailedDisks, uuid) })
}

func withoutDisk(all []hexBytes, uuid [16]byte) []hexBytes {
	return slices.DeleteFunc(all, func(h hexBytes) bool { return h.is(uuid) })
}
