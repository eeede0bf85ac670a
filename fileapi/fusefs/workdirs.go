package fusefs

import (
	"encoding/binary"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// handleType and handleSize describe the file handles of FUSE: the high and the low half of a node id,
// and a generation.
const (
	handleType = 0x81
	handleSize = 12
)

// deviceOf returns the device number of a path, without a request to its filesystem.
func deviceOf(path string) (dev uint64, ok bool) {
	var s unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT, 0, &s)
	return unix.Mkdev(s.Dev_major, s.Dev_minor), err == nil
}

// workingDirectories returns the node ids of the working directories on a FUSE device, of all
// processes that this one may inspect. The value is true if the kernel has lost the directory's name.
func workingDirectories(dev uint64) map[uint64]bool {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer proc.Close()
	names, _ := proc.Readdirnames(0)
	nodes := make(map[uint64]bool)
	for _, name := range names {
		if name[0] < '1' || name[0] > '9' {
			continue
		}
		link := "/proc/" + name + "/cwd"
		if d, ok := deviceOf(link); !ok || d != dev {
			continue
		}
		h, _, err := unix.NameToHandleAt(unix.AT_FDCWD, link, unix.AT_SYMLINK_FOLLOW)
		if err != nil || h.Type() != handleType || h.Size() != handleSize {
			continue
		}
		id := h.Bytes()
		node := uint64(binary.NativeEndian.Uint32(id))<<32 | uint64(binary.NativeEndian.Uint32(id[4:]))
		path, _ := os.Readlink(link)
		nodes[node] = strings.HasSuffix(path, " (deleted)")
	}
	return nodes
}
