package disk

import (
	"context"
	"errors"
	"os"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// The reasons of the errors of a disk that takes no writes.
const (
	// ReasonFailed: the device is at fault, or the index is damaged.
	ReasonFailed = "disk-failed"
	// ReasonSuspended: the host denied a write, or lacked a resource during a change that cannot be
	// repeated.
	ReasonSuspended = "disk-suspended"
)

// ErrMarked is why a failed disk is not opened.
var ErrMarked = errors.New("it was marked as failed after a write error")

const reopenHint = "keep its data: `cairn disk reopen NODE PATH` verifies its shards and uses the good ones; " +
	"replace the disk if the kernel log shows errors of the device"

// Failed returns why the disk takes no writes until it is opened again, or nil.
func (d *Disk) Failed() error {
	if p := d.failed.Load(); p != nil {
		return *p
	}
	return nil
}

// NeedsReopening reports whether the disk takes no writes or has a broken index.
func (d *Disk) NeedsReopening() bool { return d.Failed() != nil || d.index.err() != nil }

// Suspended reports whether the disk takes no writes through no fault of its own.
func (d *Disk) Suspended() bool { return store.ReasonOf(d.Failed()) == ReasonSuspended }

// Denied returns why the disk is suspended if the cause is [diskfs.Denied], and nil otherwise.
func (d *Disk) Denied() error {
	if !d.Suspended() || !diskfs.Denied(d.Failed()) {
		return nil
	}
	return errors.Unwrap(d.Failed())
}

// fail stops all writing and returns the error that callers get. Only a fault of the device
// leaves the mark that keeps the disk from being opened again, and tells the owner, because the device
// may refuse the mark as well. A lack of space or of another resource loses nothing that was synced,
// and a damaged index is rebuilt when the disk is opened.
func (d *Disk) fail(cause error) error {
	e := &store.Error{Op: "write to disk", Kind: store.KindUnavailable, Reason: ReasonFailed, Err: cause, Hint: reopenHint}
	blameless := diskfs.Full(cause) || diskfs.Transient(cause)
	if blameless {
		e.Reason = ReasonSuspended
		e.Hint = "the disk is intact, and takes writes again by itself once the cause is gone"
	}
	if !d.failed.CompareAndSwap(nil, new(error(e))) {
		return d.Failed()
	}
	if blameless || damaged(cause) {
		return e
	}
	var owner sync.WaitGroup // either mark may hang, so neither waits for the other
	defer owner.Wait()
	if d.opts.OnMark != nil && ofDevice(cause) {
		owner.Go(d.opts.OnMark)
	}
	d.super.Lock()
	defer d.super.Unlock()
	d.super.flags |= flagFailed
	_ = diskfs.Retry(descriptorTimeout, func() error { return writeSuperblock(d.vol.fs, &d.super.superblock) })
	return e
}

// Dead reports whether the device fails even a read of the superblock.
func (d *Disk) Dead() bool {
	f, err := d.vol.fs.Open(superblockName)
	if err != nil {
		return ofDevice(err)
	}
	defer f.Close()
	f.DropCache(0, int64(os.Getpagesize()))
	_, err = f.ReadAt(make([]byte, superblockSize), 0)
	return ofDevice(err)
}

// IsMarked reports whether the superblock in a directory has the mark of a failure.
func IsMarked(dir string) (bool, error) {
	super, err := readSuperblock(OSVolume(dir).fs)
	if err != nil {
		return false, err
	}
	return super.flags&flagFailed != 0, nil
}

// ofDevice reports whether the kernel blames the device or its filesystem. Other errors, such as a
// missing file, also come from a disk that was unmounted and must open again when it returns.
func ofDevice(err error) bool {
	errno, _ := errors.AsType[unix.Errno](err)
	switch errno {
	case unix.EIO, unix.EBADMSG, unix.ENXIO, unix.ENODEV:
		return true
	}
	return false
}

// unavailable is the error of a call that met a [diskfs.Transient] error and changed nothing.
func unavailable(op string, cause error) error {
	e := &store.Error{Op: op, Kind: store.KindUnavailable, Err: cause}
	if diskfs.OutOfDescriptors(cause) {
		e.Hint = "the disk is intact; raise the node's limit of open files"
	}
	return e
}

// CanResume reports whether the disk is suspended and is likely to open again now. Until then it
// is better left open, because it serves reads.
func (d *Disk) CanResume() bool {
	const (
		probeName = "resume.probe"
		// Opening writes the index's memory tables out, and needs about this many descriptors.
		probeFiles = 16
		probeBytes = 512 << 10
	)
	if r := d.measure(); !d.Suspended() || r.fsFree-r.floor/2 < 2*probeFiles*probeBytes {
		return false
	}
	fs := d.vol.fs
	_ = fs.Remove(probeName) // left by a crash
	f, err := fs.Create(probeName)
	if err != nil {
		return false
	}
	chunks := make([][]byte, probeFiles)
	chunk := make([]byte, probeBytes)
	for i := range chunks {
		chunks[i] = chunk
	}
	if errors.Join(f.WriteVec(chunks, 0), f.Sync(), f.Close(), fs.Remove(probeName)) != nil {
		return false
	}
	for range probeFiles {
		dir, err := d.vol.index.OpenDir(d.vol.indexDir)
		if err != nil {
			return false
		}
		defer dir.Close()
	}
	return true
}

// Verify begins to check every shard. Those that are marked bad are read now, and are used again
// if they are sound. The others are left to a scrub pass at full speed, which is durable on
// return. Verify then removes the mark of a disk that was opened with [Options.IgnoreMark].
// It reports whether it began the pass: on a disk without a mark, one that runs goes on.
func (d *Disk) Verify(ctx context.Context) (began bool, err error) {
	if err := d.begin(); err != nil {
		return false, err
	}
	defer d.end()
	d.super.Lock()
	marked := d.super.flags&flagFailed != 0
	d.super.Unlock()
	if p := d.Pass(); marked || !p.Running || !p.FullSpeed {
		if err := d.BeginPass(true); err != nil {
			return false, err
		}
		began = true
	}
	for _, id := range d.Damaged() {
		if ctx.Err() != nil {
			return began, canceled("verify disk", ctx)
		}
		if err := d.recheck(id); err != nil {
			return began, err
		}
	}
	if err := d.index.flush(); err != nil {
		return began, d.fail(err)
	}
	return began, d.clearMark()
}

// recheck takes the mark from a shard that the device returns whole.
func (d *Disk) recheck(id ShardID) error {
	marked, exists, err := d.index.shard(id)
	if err != nil || !exists || !marked.bad() || marked.seg == 0 {
		return err
	}
	d.uncache(marked.place, marked.size())
	if what, err := d.inspect(heldShard{id, marked}); err != nil || what.Cause != sound {
		return err
	}
	// Compaction does not copy a marked shard, so it must not be at work on the segment.
	d.shortage.compacting.Lock()
	defer d.shortage.compacting.Unlock()
	return d.change(func(b *pebble.Batch) error {
		row, exists, err := d.index.shard(id)
		if err != nil || !exists || row != marked {
			return err
		}
		row.flags &^= flagBad
		return d.setRow(b, id, &marked, row)
	})
}

func (d *Disk) clearMark() error {
	d.super.Lock()
	defer d.super.Unlock()
	if err := d.Failed(); err != nil || d.super.flags&flagFailed == 0 {
		return err
	}
	next := d.super.superblock
	next.flags &^= flagFailed
	if err := writeSuperblock(d.vol.fs, &next); err != nil {
		return err
	}
	d.super.superblock = next
	return nil
}
