// Package writeprobe finds disks that complete no writes.
//
// A [Probe] overwrites and syncs one block every few seconds. The block is in a file that is
// unlinked as soon as it is created, so the probe leaves nothing on the disk and needs no new
// descriptor or space later. A crash between the two steps leaves an empty file, which the next
// probe removes.
//
// One goroutine, [Probe.Run], does all the I/O. [Probe.Stall] never waits for it.
package writeprobe

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// Interval is the pause between two writes.
	Interval = 3 * time.Second
	// StalledAfter is how long a disk may take for a write. It is far more than a busy disk needs,
	// and a disk that hangs is still reported within Interval + StalledAfter.
	StalledAfter = 9 * time.Second
)

// file is the open probe file.
type file interface {
	// overwrite writes the first block and syncs it.
	overwrite() error
	Close() error
}

// Probe watches one disk.
type Probe struct {
	create func() (file, error)
	denied func() error
	file   file // owned by Run; nil until it is created

	mu    sync.Mutex
	since time.Time // start of the first attempt after the last success; zero if there is none
	err   error     // of the last attempt

	began time.Time     // the last attempt
	took  time.Duration // the last one that succeeded
}

// Run probes until ctx ends. It does not return while a write hangs.
func (p *Probe) Run(ctx context.Context) {
	defer p.closeFile()
	for {
		p.begin()
		p.end(p.write())
		if retry.Sleep(ctx, Interval) != nil {
			return
		}
	}
}

// Stall returns for how long the disk has completed no write, or 0 if that is less than
// [StalledAfter]. cause is the error of the last write, and nil if it has not returned.
func (p *Probe) Stall() (stalled time.Duration, cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.since.IsZero() || time.Since(p.since) < StalledAfter {
		return 0, nil
	}
	return time.Since(p.since), p.err
}

// Stalled reports whether [Probe.Stall] finds a stall.
func (p *Probe) Stalled() bool {
	stalled, _ := p.Stall()
	return stalled > 0
}

// Latency returns how long the last write and its sync took, or how long the present one has been
// waiting if that is longer. It is 0 before the first write, and while writes fail.
func (p *Probe) Latency() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.err != nil:
		return 0
	case p.since.IsZero():
		return p.took
	}
	return max(p.took, time.Since(p.since))
}

func (p *Probe) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = time.Now()
	if p.since.IsZero() {
		p.since = p.began
	}
}

func (p *Probe) end(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = err
	if err == nil {
		p.took = time.Since(p.began)
	}
	if err == nil || shortage(err) {
		p.since, p.err = time.Time{}, nil
	}
}

func (p *Probe) write() error {
	if err := p.denied(); err != nil {
		return err
	}
	if p.file == nil {
		f, err := p.create()
		if err != nil {
			return err
		}
		p.file = f
	}
	err := p.file.overwrite()
	if err != nil {
		p.closeFile()
	}
	return err
}

func (p *Probe) closeFile() {
	if p.file != nil {
		_ = p.file.Close() // it has no contents to lose
		p.file = nil
	}
}

// shortage reports whether an error is a lack of space, descriptors or memory. The disk has
// responded then, and a full disk is reported as such.
func shortage(err error) bool {
	return diskfs.Full(err) || diskfs.Exhausted(err)
}
