package fusefs

import (
	"context"
	"encoding/binary"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The kernel leaves the page cache alone when a FUSE file is locked or unlocked. The notices in this
// file give locks the effect that they have on NFS. They may be sent inside a lock request, because
// the kernel holds neither a page nor the inode for it.

// statusRestart is never sent to the kernel. The request is executed again after the pause.
const statusRestart = fuse.Status(syscall.ERESTART)

// writePages makes the kernel write the pages that were changed through mappings. No notice does
// only that, so it drops all pages as well. The result is false if a pause intervened.
func (c *connection) writePages(node uint64) bool {
	return c.unlessPaused(func() { c.dropPages(node, 0) })
}

// refresh makes the kernel show what earlier holders of a lock have written. It also tells it the
// size, from which it computes the file offset after an append without asking.
func (b *bridge) refresh(cancel <-chan struct{}, in *fuse.InHeader) fuse.Status {
	n := b.inode(in.NodeId)
	b.pages.reader(n, in.Pid)
	began := b.pages.begin(in.Pid)
	var a *machine.Attr
	// The lock is held whatever comes of this, and a read would meet the same error.
	status := b.do(in, cancel, func(ctx context.Context) (err error) {
		a, err = b.fs.Attr(ctx, n)
		return err
	})
	done := true
	if status.Ok() {
		if f := b.pages.claim(a, began, true); f != nil {
			done = b.pages.refresh(f, a, began)
		}
	}
	if !done || !b.kernel.writePages(in.NodeId) {
		return statusRestart
	}
	return fuse.OK
}

// dropPages unmaps and drops a file's pages from an offset on. It waits until the dirty ones are written.
func (c *connection) dropPages(node uint64, off int64) {
	c.notify(fuse.NOTIFY_INVAL_INODE, &fuse.NotifyInvalInodeOut{Ino: node, Off: off}, "")
}

// dropPagesBefore is dropPages for the pages before an offset.
func (c *connection) dropPagesBefore(node uint64, end int64) {
	if end > 0 { // a length of zero means the whole file
		c.notify(fuse.NOTIFY_INVAL_INODE, &fuse.NotifyInvalInodeOut{Ino: node, Length: end}, "")
	}
}

// dropAttributes makes the kernel discard a file's attributes, and those of the requests in flight. It takes no lock.
func (c *connection) dropAttributes(node uint64) { c.dropPages(node, -1) }

// unreadable is memory that nobody can read, or nil if it could not be mapped.
var unreadable = sync.OnceValue(func() []byte {
	page, _ := unix.Mmap(-1, 0, os.Getpagesize(), unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON)
	return page
})

// extend raises the size that the kernel has for a file. Only the notice that stores data in the page
// cache can do that, and even the file's true last byte could overwrite a concurrent change through a
// mapping. So the byte is unreadable: the kernel sets the size, and then fails with EFAULT.
func (c *connection) extend(node, size uint64) {
	page := unreadable()
	if page == nil {
		return
	}
	store := fuse.NotifyStoreOut{Nodeid: node, Offset: size - 1, Size: 1}
	head := fuse.OutHeader{Length: uint32(answerSize + binary.Size(store) + 1), Status: -fuse.NOTIFY_STORE_CACHE}
	b, _ := binary.Append(nil, binary.NativeEndian, &head)
	b, _ = binary.Append(b, binary.NativeEndian, &store)
	_ = c.out.Control(func(fd uintptr) { _, _ = unix.Writev(int(fd), [][]byte{b, page[:1]}) })
}

// unlessPaused sends notices and reports whether they are done. They may wait for reads and writes
// of pages, which nobody answers during a pause, so it does not wait for them then.
func (c *connection) unlessPaused(send func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		send()
	}()
	for tick := time.Tick(drainStep); ; {
		select {
		case <-done:
			return true
		case <-tick:
		}
		if c.isPaused() {
			return false
		}
	}
}

func (c *connection) isPaused() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.paused
}
