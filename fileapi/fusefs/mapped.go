package fusefs

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// Mappable is a [vfs.Filesystem] that commits a file before it gives it a new name, and needs the changes
// in mappings for that. Its methods call write for each file that may have some.
type Mappable interface {
	BeforeRename(ctx context.Context, x *machine.Rename, write func(machine.Ino)) error
	BeforeLink(n machine.Ino, write func(machine.Ino)) error
}

var _ Mappable = (*mount.FS)(nil)

// writeMapped makes the kernel write the changed pages of the files that before names. The kernel
// holds inodes during a rename or a link, but writing pages needs none.
func (b *bridge) writeMapped(h *fuse.InHeader, cancel <-chan struct{}, before func(context.Context, Mappable, func(machine.Ino)) error) fuse.Status {
	fs, ok := b.fs.(Mappable)
	if !ok {
		return fuse.OK
	}
	paused := false
	write := func(n machine.Ino) {
		if !paused {
			paused = !b.kernel.writePages(b.node(n))
		}
	}
	status := b.do(h, cancel, func(ctx context.Context) error { return before(ctx, fs, write) })
	if paused {
		return statusRestart
	}
	return status
}

// mayMap notes a thread whose open file allows a mapping to change it.
func (p *pages) mayMap(n machine.Ino, thread uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	switch {
	case slices.Contains(f.mappers, thread):
	case len(f.mappers) == maxRecentThreads:
		f.mappers = []uint32{0}
	default:
		f.mappers = append(f.mappers, thread)
	}
}

// mayBeMapped reports whether a user of a file has mapped it, or one that could change it so cannot be inspected.
// The extra threads count as ones that could change it.
func (p *pages) mayBeMapped(f *cachedFile, extra ...uint32) bool {
	p.mu.Lock()
	mappers := slices.Concat(f.mappers, extra)
	users := slices.Concat(mappers, f.readers, f.writers)
	p.mu.Unlock()
	slices.Sort(users)
	id := fmt.Appendf(nil, " %02x:%02x %d ", unix.Major(p.device()), unix.Minor(p.device()), uint64(f.ino))
	found := make(chan bool, 1)
	go func() {
		found <- slices.ContainsFunc(slices.Compact(users), func(thread uint32) bool {
			table, _ := os.ReadFile(fmt.Sprintf("/proc/%d/maps", thread))
			return bytes.Contains(table, id) || len(table) == 0 && slices.Contains(mappers, thread)
		})
	}()
	select {
	case mapped := <-found:
		return mapped
	case <-time.After(maxRunnableWait): // a page fault that waits for the caller can block the table
		return true
	}
}

// confirmedFor is how long one look at the size serves a series of changed pages.
const confirmedFor = 100 * time.Millisecond

// confirmedSize is a size that a file had at a time.
type confirmedSize struct {
	size uint64
	at   time.Time
}

// endSeries is called for an fsync or a close. Another host may truncate the file before its next pages are written.
func (p *pages) endSeries(n machine.Ino) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f := p.files[n]; f != nil {
		f.confirmed = confirmedSize{}
	}
}

// writeBack writes the pages that a mapping has changed.
func (b *bridge) writeBack(cancel <-chan struct{}, in *fuse.WriteIn, h *handle, pages []byte) (uint32, fuse.Status) {
	for _, part := range b.withinFile(interrupt(cancel), h.ino, in.Offset, len(pages)) {
		from := part.start - in.Offset
		data := pages[from : part.end+1-in.Offset]
		n, status := b.writeAt(cancel, in, h, data, int64(part.start))
		if n < len(data) {
			return uint32(from) + uint32(n), status
		}
	}
	return uint32(len(pages)), fuse.OK
}

// withinFile returns the parts of a mapping's changed pages that are still in the file. The rest would undo
// another host's truncation, or replace what this host has appended since.
func (b *bridge) withinFile(ctx context.Context, n machine.Ino, off uint64, size int) spans {
	p := &b.pages
	end := off + uint64(size)
	if p.shared != nil {
		end = b.endWithinFile(ctx, n, end)
	}
	if end <= off {
		return nil
	}
	p.mu.Lock()
	f := p.fileLocked(n)
	p.mu.Unlock()
	f.checking.Lock()
	defer f.checking.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	return f.guards.withoutStale(span{off, end - 1})
}

// endWithinFile lowers the end of a write to the file's size. Only a size that is read after the write has
// arrived cuts anything off.
func (b *bridge) endWithinFile(ctx context.Context, n machine.Ino, end uint64) uint64 {
	p := &b.pages
	p.mu.Lock()
	f := p.fileLocked(n)
	last := f.confirmed
	p.mu.Unlock()
	now := time.Now()
	if end <= last.size && now.Sub(last.at) < confirmedFor {
		return end
	}
	a, err := b.fs.Attr(ctx, n)
	if err != nil {
		return end
	}
	p.mu.Lock()
	f.confirmed = confirmedSize{a.Size, now}
	p.mu.Unlock()
	return min(end, a.Size)
}
