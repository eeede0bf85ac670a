package data

import (
	"crypto/rand"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/bootid"
)

// kernel names the running kernel, in whichever container. Where its boot id is hidden it
// names this process, so that the disks of one node can still be compared.
var kernel = sync.OnceValue(func() string {
	if boot, err := bootid.Read(); err == nil {
		return boot
	}
	return rand.Text()
})

// deviceOf returns a number that is the same for all directories of one filesystem of one
// running kernel, and one that is the same for all filesystems on one drive within a scope;
// 0 if that cannot be told.
func deviceOf(path, scope string) (filesystem, drive uint64) {
	var st syscall.Stat_t
	if syscall.Stat(path, &st) != nil {
		return 0, 0
	}
	dev := fmt.Sprintf("%d:%d", unix.Major(uint64(st.Dev)), unix.Minor(uint64(st.Dev)))
	return hash(kernel(), dev), hash(kernel(), scope, driveOf("/sys/dev/block", dev))
}

func hash(parts ...string) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q", parts)
	return h.Sum64()
}

// driveOf follows a block device, given as major:minor, through partitions and through
// mappings of a single device (LVM, dm-crypt) down to the drive. A device that spans several,
// or that sysfs does not list, stands for itself.
func driveOf(sysfs, dev string) string {
	for range 8 { // deeper than any real stack
		dir, err := filepath.EvalSymlinks(filepath.Join(sysfs, dev))
		if err != nil {
			break
		}
		below := filepath.Dir(dir)
		if _, err := os.Stat(filepath.Join(dir, "partition")); err != nil {
			parts, _ := os.ReadDir(filepath.Join(dir, "slaves")) // none: it is a drive
			if len(parts) != 1 {
				break
			}
			below = filepath.Join(dir, "slaves", parts[0].Name())
		}
		next, err := os.ReadFile(filepath.Join(below, "dev"))
		if err != nil {
			break
		}
		dev = strings.TrimSpace(string(next))
	}
	return dev
}

// DriveOf returns a number that is the same for all paths on one physical device; 0 if it is not
// known.
func DriveOf(path string) uint64 {
	_, drive := deviceOf(path, "")
	return drive
}
