package fusefs

import (
	"bytes"
	"os"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// When attributes lower a file's size, the kernel clears the rest of the new last page. It does not wait
// for a write that has put its bytes there and that the server has yet to read. That write arrives with
// zeros in place of its bytes. Only the program still has them, so the server stops the write before the
// zeros, as a signal would.

const (
	// maxClearings is how many clearings of a file are remembered.
	maxClearings = 16
	// clearedRun is the shortest run of zeros in a page that was copied while it was being cleared.
	clearedRun = 16
)

// clearing is the end of a page that the kernel may clear because another host has truncated the file.
type clearing struct {
	from   uint64
	call   *kernelCall // that lowers the size; nil: the reply to some program does
	safe   uint32      // a thread that was not writing meanwhile
	passed time.Time   // when a write first made the file longer again
}

func (f *cachedFile) addClearingLocked(from uint64, call *kernelCall) {
	if from%uint64(os.Getpagesize()) == 0 {
		return
	}
	if len(f.clearings) == maxClearings {
		f.clearings = slices.Delete(f.clearings, 0, 1)
	}
	f.clearings = append(f.clearings, &clearing{from: from, call: call})
}

// mayLower is called before attributes are sent. It notes a truncation that the server could not pass on itself.
func (p *pages) mayLower(a *machine.Attr, began ticket) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(a.Ino)
	if f.written > began.event || f.updated > began.event && a.Data < f.data { // the kernel discards them
		return
	}
	if f.opens > 0 && a.Size < min(f.extent, f.most) {
		f.addClearingLocked(a.Size, nil)
	}
	f.extent = a.Size
	for _, c := range f.clearings {
		if c.call != nil && c.call.returned() {
			c.safe = began.thread
		}
	}
}

// intact returns how many bytes of a write through the page cache are surely the program's. The kernel
// sends one such write at a time, so a clearing can damage only one.
func (p *pages) intact(n machine.Ino, in *fuse.WriteIn, data []byte) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.fileLocked(n)
	intact := len(data)
	var pending []*clearing
	for _, c := range f.clearings {
		before := c.bytesBefore(in, data)
		intact = min(intact, before)
		if c.passed.IsZero() && in.Offset+uint64(before) > c.from {
			c.passed = time.Now()
		}
		if !c.over(before < len(data)) {
			pending = append(pending, c)
		}
	}
	f.clearings = pending
	return intact
}

// bytesBefore returns how many bytes of a write precede the clearing, or all if it has not touched them.
func (c *clearing) bytesBefore(in *fuse.WriteIn, data []byte) int {
	page := uint64(os.Getpagesize())
	from := max(c.from, in.Offset)
	to := min((c.from/page+1)*page, in.Offset+uint64(len(data)))
	if from >= to || in.Pid != 0 && in.Pid == c.safe {
		return len(data)
	}
	overlap := data[from-in.Offset : to-in.Offset]
	if !bytes.Contains(overlap, make([]byte, min(len(overlap), clearedRun))) {
		return len(data)
	}
	return int(from - in.Offset)
}

// over reports whether the writes after the current one are safe. hit tells whether that has the zeros.
func (c *clearing) over(hit bool) bool {
	if c.call != nil {
		return c.call.returned()
	}
	return hit || !c.passed.IsZero() && time.Since(c.passed) > maxRunnableWait
}
