package node

import (
	"encoding/hex"
	"slices"

	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/placement"
)

// cannotSpare reports whether the metadata is mirrored, and would not be without a disk: too few
// others remain for the mirror and its key.
func (m *metaMirror) cannotSpare(id placement.DiskID) bool {
	if m.fs == nil {
		return false
	}
	at, _ := m.fs.Disk()
	if at == "" {
		return false
	}
	disks, err := disksOf(m.disks.configured(), m.id.Cluster)
	if err != nil {
		return true
	}
	others := slices.DeleteFunc(disks, func(d mirror.Disk) bool {
		return placement.DiskID(m.diskRowAt(d.Path).GetId()) == id || !m.disks.data.Sound(d.Path)
	})
	return len(mirror.Choose(others, m.dirDrive)) == 0
}

// leaveReleased ends a mirror that had nowhere to move when its disk was released.
func (m *metaMirror) leaveReleased(disks []mirror.Disk) {
	at, _ := m.fs.Disk()
	if slices.ContainsFunc(disks, func(d mirror.Disk) bool { return d.Path == at && m.disks.isReleased(d.UUID) }) {
		m.fs.Detach(errReleased)
	}
}

// isReplaced reports whether another disk is open at the path of d.
func (m *metaMirror) isReplaced(d mirror.Disk) bool {
	row := m.diskRowAt(d.Path)
	return row != nil && hex.EncodeToString(row.Uuid) != d.UUID && m.disks.data.Sound(d.Path)
}
