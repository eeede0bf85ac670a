package node

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/mirror"
)

// driveOf is replaced by tests, whose directories share a device.
var driveOf = data.DriveOf

// foundDisk is what is found at a path.
type foundDisk struct {
	disk.Identity
	drive   uint64
	marked  bool // as failed, in the superblock
	pointer bool // it has one that can be read
}

// look reads the superblock at a path, and gives up on one that hangs.
func look(path string) (foundDisk, error) {
	driveOf := driveOf // the read may outlast its caller
	return readDisk(path, func() (foundDisk, error) {
		id, err := disk.Identify(path)
		s := foundDisk{Identity: id}
		if err == nil {
			s.marked, err = disk.IsMarked(path)
		}
		if err == nil {
			s.drive, err = driveOf(path)
		}
		if err == nil {
			s.pointer, err = mirror.HasPointer(path)
		}
		return s, err
	})
}

// MayHaveMirror reports whether a disk has a metadata mirror or knows of one, or does not respond.
func MayHaveMirror(d config.Disk) bool {
	_, err := readDisk(d.Path, func() (os.FileInfo, error) { return os.Stat(mirror.LockPath(d.Path)) })
	return err == nil || errors.Is(err, errNoResponse)
}

// disksOf returns the configured disks that are mounted and formatted, and belong to the cluster.
// A nil cluster matches all. It fails if a lack of resources hides a disk.
func disksOf(configured []config.Disk, cluster []byte) (disks []mirror.Disk, err error) {
	for _, d := range configured {
		s, err := look(d.Path)
		if diskfs.Exhausted(err) {
			return nil, fmt.Errorf("identify %s: %w", d.Path, err)
		}
		if err == nil && (cluster == nil || bytes.Equal(s.Cluster[:], cluster)) {
			disks = append(disks, mirror.Disk{Path: d.Path, UUID: hex.EncodeToString(s.UUID[:]), Drive: s.drive})
		}
	}
	return disks, nil
}

// markFailed sets [mirror.Disk.Failed] before any disk is open: for those that have a mark, or hang.
func (m *metaMirror) markFailed(disks []mirror.Disk) error {
	for i, d := range disks {
		s, unread := look(d.Path)
		recorded, err := m.stored.hasFailed(s.UUID)
		if err != nil {
			return err
		}
		disks[i].Failed = unread != nil || s.marked || recorded || !responds(touch(d.Path))
	}
	return nil
}

// listDisks is disksOf for a running node. It reads no disk that hangs, and takes those from known.
func (m *metaMirror) listDisks(known []mirror.Disk) (disks []mirror.Disk, err error) {
	for _, configured := range m.disks.configured() {
		i := slices.IndexFunc(known, func(d mirror.Disk) bool { return d.Path == configured.Path })
		if i >= 0 && m.isReplaced(known[i]) {
			m.fs.Replaced(configured.Path)
		}
		if i >= 0 && m.fs.Hung(configured.Path) {
			disks = append(disks, known[i])
			continue
		}
		found, err := disksOf([]config.Disk{configured}, m.id.Cluster)
		if err == nil {
			found, err = m.admitted(found)
		}
		if err != nil {
			return nil, err
		}
		disks = append(disks, found...)
	}
	for i, d := range disks {
		disks[i].Failed = !m.disks.data.Sound(d.Path)
	}
	return m.fs.MarkHung(disks), nil
}

// wouldAllowMirror reports whether the disks could hold a mirror if all of them worked.
func wouldAllowMirror(disks []mirror.Disk, dirDrive uint64) bool {
	var working []mirror.Disk
	for _, d := range disks {
		working = append(working, mirror.Disk{Path: d.Path, Drive: d.Drive})
	}
	return len(mirror.Choose(working, dirDrive)) > 0
}
