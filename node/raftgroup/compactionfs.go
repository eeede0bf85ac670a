package raftgroup

import (
	"fmt"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// compactionWrites is how Pebble marks the tables that a compaction writes.
	compactionWrites vfs.DiskWriteCategory = "pebble-compaction"

	// compactionCheck is how many bytes of a table are written between two looks at the disk.
	compactionCheck = 1 << 20
)

// compactionFS fails a compaction before it takes the last free bytes of the disk. Pebble repeats a
// failed compaction, but a failed write of the Raft log takes the host out of service.
type compactionFS struct {
	vfs.FS
	dir   string
	floor uint64 // bytes that stay free
}

// Unwrap implements vfs.FS.
func (c compactionFS) Unwrap() vfs.FS { return c.FS }

// Create implements vfs.FS.
func (c compactionFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := c.FS.Create(name, category)
	if err != nil || category != compactionWrites {
		return f, err
	}
	return &compactionFile{File: f, fs: c}, nil
}

type compactionFile struct {
	vfs.File
	fs        compactionFS
	unchecked int
}

// Write implements vfs.File.
func (f *compactionFile) Write(p []byte) (int, error) {
	f.unchecked += len(p)
	if f.unchecked >= compactionCheck {
		f.unchecked = 0
		use, err := f.fs.GetDiskUsage(f.fs.dir)
		if err == nil && use.AvailBytes < f.fs.floor {
			return 0, fmt.Errorf("compact: the last %d MiB are kept for the Raft log: %w", f.fs.floor>>20, syscall.ENOSPC)
		}
	}
	return f.File.Write(p)
}
