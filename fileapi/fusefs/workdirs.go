package fusefs

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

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

// numbered returns the paths of the numbered entries of a directory in /proc, or none if it cannot be read.
func numbered(dir string) (paths []string) {
	f, err := os.Open(dir)
	if err != nil {
		return nil
	}
	defer f.Close()
	names, _ := f.Readdirnames(0)
	for _, name := range names {
		if name[0] >= '0' && name[0] <= '9' {
			paths = append(paths, dir+"/"+name)
		}
	}
	return paths
}

// nodeOf returns the node id of what a link in /proc leads to, or 0 if that is not on a FUSE device.
func nodeOf(link string, dev uint64) uint64 {
	if d, ok := deviceOf(link); !ok || d != dev {
		return 0
	}
	h, _, err := unix.NameToHandleAt(unix.AT_FDCWD, link, unix.AT_SYMLINK_FOLLOW)
	if err != nil || h.Type() != handleType || h.Size() != handleSize {
		return 0
	}
	id := h.Bytes()
	return uint64(binary.NativeEndian.Uint32(id))<<32 | uint64(binary.NativeEndian.Uint32(id[4:]))
}

// workingDirectories returns the node ids of the working directories on a FUSE device, of all
// processes that this one may inspect. The value is true if the kernel has lost the directory's name.
func workingDirectories(dev uint64) map[uint64]bool {
	nodes := make(map[uint64]bool)
	for _, process := range numbered("/proc") {
		if node := nodeOf(process+"/cwd", dev); node != 0 {
			path, _ := os.Readlink(process + "/cwd")
			nodes[node] = strings.HasSuffix(path, " (deleted)")
		}
	}
	return nodes
}

// pathDescriptors returns the node ids of the O_PATH descriptors that processes have on a FUSE device. The
// kernel opens those without a request. Their links in /proc are the ones without permission bits.
func pathDescriptors(ctx context.Context, dev uint64, processes ...string) (nodes []uint64) {
	for _, process := range processes {
		for _, link := range numbered(process + "/fd") {
			if ctx.Err() != nil {
				return nodes
			}
			var s unix.Stat_t
			if unix.Lstat(link, &s) != nil || s.Mode&unix.S_IRWXU != 0 {
				continue
			}
			if node := nodeOf(link, dev); node != 0 {
				nodes = append(nodes, node)
			}
		}
	}
	return nodes
}

// opening reports whether a thread that has sent a request is known to be in openat(2) without O_PATH.
func opening(thread uint32) bool {
	for range 1000 {
		b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", thread))
		call := strings.Fields(string(b))
		if len(call) == 1 { // "running": it has not begun to wait for the reply
			time.Sleep(time.Millisecond)
			continue
		}
		if len(call) < 4 || call[0] != strconv.Itoa(unix.SYS_OPENAT) {
			return false
		}
		flags, err := strconv.ParseUint(call[3], 0, 64)
		return err == nil && flags&unix.O_PATH == 0
	}
	return false
}
