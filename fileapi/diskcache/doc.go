// Package diskcache keeps what a mount reads of blobs on a local disk. It wraps a [store.Store].
//
// # Contract
//
//   - Blobs never change and their ids are never used again, so nothing here can be stale. Which blobs
//     a file has, and who may read it, is not the cache's business.
//   - It lies below package crypt: of an encrypted filesystem the disk has sealed bytes only.
//   - Each byte that is returned has passed a crc32c (invariant 15). A file that is damaged, torn or
//     missing is fetched again; a disk that is full or fails costs speed and no read.
//
// # On disk
//
// A file BLOB-N.v1 has the Nth MiB of a blob, and behind that a big-endian crc32c for each 16 KiB. The
// sums begin with the file's name, so bytes are right in one file only. Its time of modification is
// when it was last used, to the minute.
//
// The directory is all the state there is, so it outlives the process, and several may share it.
// Nothing is synced: after a crash the sums tell what is whole. Whenever a process has written a
// sixteenth of the limit, it removes the least recently used files until there is room for the next
// sixteenth.
package diskcache
