package fusefs

import (
	"encoding/binary"
	"fmt"
	"os"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// kernelSize returns the size that the kernel has for an open file.
func kernelSize(fd int) uint64 {
	var s unix.Statx_t
	_ = unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_SIZE, &s) // it asks nobody
	return s.Size
}

// borrow returns an O_PATH descriptor of a file, or -1. It looks among those of the file's users first,
// which needs no privilege and no request. A writer's is best: a reader may use a read-only bind mount,
// on which the chown of [pages.lower] fails.
func (p *pages) borrow(f *cachedFile) int {
	p.mu.Lock()
	writable := f.writable
	p.mu.Unlock()
	fd := p.borrowFromUser(f, writable)
	if fd < 0 && writable {
		fd = p.borrowFromUser(f, false)
	}
	if fd >= 0 {
		return fd
	}
	opened := make(chan int, 1)
	if p.kernel.unlessPaused(func() { opened <- p.openByHandle(f.ino) }) {
		return <-opened
	}
	go func() { _ = unix.Close(<-opened) }()
	return -1
}

// borrowFromUser searches /proc, only for a descriptor that is open for writing if writer is set.
func (p *pages) borrowFromUser(f *cachedFile, writer bool) int {
	p.mu.Lock()
	last := f.link
	users := slices.Concat(f.mappers, f.readers, f.writers)
	p.mu.Unlock()
	open := func(link string) int {
		var s unix.Stat_t
		if writer && (unix.Lstat(link, &s) != nil || s.Mode&unix.S_IWUSR == 0) {
			return -1
		}
		return p.openLink(link, f.ino)
	}
	if fd := open(last); fd >= 0 {
		return fd
	}
	for _, thread := range slices.Backward(users) {
		dir := fmt.Sprintf("/proc/%d/fd/", thread)
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if fd := open(dir + e.Name()); fd >= 0 {
				p.mu.Lock()
				f.link = dir + e.Name()
				p.mu.Unlock()
				return fd
			}
		}
	}
	return -1
}

// openByHandle is for users in another PID namespace. It returns -1 without CAP_DAC_READ_SEARCH.
func (p *pages) openByHandle(n machine.Ino) int {
	if dev, ok := deviceOf(p.dir); !ok || dev != p.device() || os.Geteuid() != 0 {
		return -1
	}
	root, err := unix.Open(p.dir, unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	defer unix.Close(root)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	thread := uint32(unix.Gettid())
	p.openers.Store(thread, true)
	defer p.openers.Delete(thread)
	id := make([]byte, handleSize)
	binary.NativeEndian.PutUint32(id, uint32(n>>32))
	binary.NativeEndian.PutUint32(id[4:], uint32(n))
	fd, err := unix.OpenByHandleAt(root, unix.NewFileHandle(handleType, id), unix.O_PATH|unix.O_CLOEXEC)
	if err != nil {
		return -1
	}
	return fd
}

// openLink opens a link in /proc if it leads to the file, and returns -1 otherwise.
func (p *pages) openLink(link string, n machine.Ino) int {
	matches := func(dir int, path string) bool {
		var s unix.Statx_t
		err := unix.Statx(dir, path, unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT, unix.STATX_INO, &s)
		return err == nil && s.Ino == uint64(n) && unix.Mkdev(s.Dev_major, s.Dev_minor) == p.device()
	}
	if link == "" || !matches(unix.AT_FDCWD, link) {
		return -1
	}
	fd, err := unix.Open(link, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	if !matches(fd, "") { // the reader has reused the number
		_ = unix.Close(fd)
		return -1
	}
	return fd
}
