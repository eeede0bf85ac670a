// Package diskfs is what storage engines need of a directory and its files:
// vectored writes, durable ones, and blocks reserved and given back. [OS] is a
// directory of the operating system; package memfs is one in memory, for tests,
// that crashes and fails.
//
// A process may hold any number of [OS] files. Their descriptors are a cache that takes an eighth
// of its limit, plus those in use and those with unsynced writes. So any call on a file may have to
// open it again, and fail with a [Transient] error. A file that is to be used after it is
// renamed or removed needs [KeepOpen].
package diskfs

import "io"

// FS is a directory. Names are plain, without a slash.
type FS interface {
	// Create makes an empty file that must not exist.
	Create(name string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Remove and Rename are durable after the next SyncDir.
	Remove(name string) error
	Rename(from, to string) error
	// List returns the names in the directory.
	List() ([]string, error)
	// SyncDir makes creations, removals and renames durable.
	SyncDir() error
	// Lock takes the lock file without waiting.
	Lock(name string) (io.Closer, error)
	// Space returns the bytes of the filesystem and those this process may
	// still use.
	Space() (total, free int64, err error)
}

// File is one file of an [FS].
type File interface {
	// ReadAt returns, with the error, all that stands before the first page that
	// cannot be read.
	io.ReaderAt
	io.Closer
	// WriteVec writes the buffers one behind the other at off, all or an error.
	WriteVec(bufs [][]byte, off int64) error
	// Sync makes data and size durable (fdatasync).
	Sync() error
	// Truncate sets the size.
	Truncate(size int64) error
	// Allocate reserves blocks for [off, off+n) without changing the size.
	Allocate(off, n int64) error
	// Punch gives the blocks of [off, off+n) back; they read as zeros.
	Punch(off, n int64) error
	// DropCache makes the next read of [off, off+n) come from the device.
	DropCache(off, n int64)
	// Stat returns the size and the bytes the file occupies.
	Stat() (size, allocated int64, err error)
}
