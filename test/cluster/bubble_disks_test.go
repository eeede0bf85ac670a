package cluster

import (
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// diskFault keeps a running node from writing. It ends with the boot at the latest.
type diskFault int32

const (
	noDiskFault diskFault = iota
	hungMetaDisk
	hungDataDisk
	fullDataDisk
	noDescriptors // for segment files
)

func (f diskFault) String() string {
	return []string{"working disks", "a hung metadata disk", "a hung data disk", "a full data disk", "no descriptors"}[f]
}

func (n *boot) has(f diskFault) bool { return diskFault(n.diskFault.Load()) == f && !n.off.Load() }

// hangWhile holds up a sync. Other calls go on, because their callers may hold mutexes, and the
// bubble's time stands still while a goroutine waits for one.
func (n *boot) hangWhile(f diskFault) {
	for n.has(f) {
		time.Sleep(250 * time.Millisecond)
	}
}

// faultyMeta returns the boot's filesystem for metadata, whose syncs can hang.
func (n *boot) faultyMeta() vfs.FS {
	return errorfs.Wrap(n.media.meta, errorfs.InjectorFunc(func(op errorfs.Op) error {
		isSync := op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData
		if isSync && !strings.HasSuffix(op.Path, ".marks") { // the high-water marks are synced under a mutex
			n.hangWhile(hungMetaDisk)
		}
		return nil
	}))
}

// faultySegments is the boot's directory of segments, which can be full or out of descriptors.
type faultySegments struct {
	diskfs.FS
	boot *boot
}

func (s faultySegments) Create(name string) (diskfs.File, error) {
	if s.boot.has(noDescriptors) {
		return nil, unix.EMFILE
	}
	return s.FS.Create(name)
}

func (s faultySegments) Open(name string) (diskfs.File, error) {
	if s.boot.has(noDescriptors) {
		return nil, unix.EMFILE
	}
	return s.FS.Open(name)
}

// Space leaves a full disk less than its reserve.
func (s faultySegments) Space() (total, free int64, err error) {
	total, free, err = s.FS.Space()
	if s.boot.has(fullDataDisk) {
		free = min(free, total/50)
	}
	return total, free, err
}
