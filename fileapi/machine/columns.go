package machine

import (
	"encoding/binary"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// The columns of the file machine. Numbers are stored. The key of a row is
// [Ino.Key] of the inode that it belongs to, else of the root. In a filesystem with regions, the rows of
// colHeld, colOrphan, colKept, colTrash and colCandidate are under the inode's region instead; see index.go.
const (
	// colInode has an inode: no suffix, an inodeRec.
	colInode store.Col = 0x20
	// colEntry finds a directory's entries: suffix name, an entryRec.
	colEntry store.Col = 0x21
	// colChunk has a file's data: suffix chunk u32, a chunkRec.
	colChunk store.Col = 0x22
	// colOrder has the entries of colEntry in the order of their making: suffix
	// cookie u64, an orderRec.
	colOrder store.Col = 0x23
	// colBlob counts what names each blob that was written for an inode: suffix
	// BlobID, a blobRec.
	colBlob store.Col = 0x24
	// colXattr has extended attributes: suffix name, a valueRec.
	colXattr store.Col = 0x25
	// colLock has the locks of an inode: no suffix, a lockRec.
	colLock store.Col = 0x26
	// colLease has the leases on an inode: no suffix, a leaseRec.
	colLease store.Col = 0x27
	// colOpen tells who has an inode open: suffix session u64, a format byte.
	colOpen store.Col = 0x28
	// colSession has the sessions, under the root: suffix session u64, a
	// sessionRec.
	colSession store.Col = 0x29
	// colHeld finds what a session holds, under the root: suffix session u64,
	// kind u8, ino u64, a heldRec.
	colHeld store.Col = 0x2A
	// colOrphan has the inodes without a name, under the root: suffix time u64,
	// ino u64, a format byte.
	colOrphan store.Col = 0x2B
	// colUser has what each user's files take, under the root: suffix uid u32, a
	// userRec.
	colUser store.Col = 0x2C
	// colParent tells where an inode with several names has them: suffix ino u64
	// of the directory, a countRec.
	colParent store.Col = 0x2D
	// colInline has the bytes of small writes: suffix chunk u32, number u32, a
	// valueRec.
	colInline store.Col = 0x2F
	// colFS has one row, under the root: no suffix, a fsRec.
	colFS store.Col = 0x2E

	// colOld has rows of other columns as snapshots need them, under the inode that they
	// belong to: suffix column u8, the row's suffix, snapshot u64; the row as it was.
	colOld store.Col = 0x18
	// colKept finds the rows of colOld by snapshot, under the root: suffix snapshot u64, ino
	// u64, column u8, the row's suffix; a format byte. Behind [newestRec.base] it also has
	// those that were not there: see follow.go.
	colKept store.Col = 0x19
	// colSnapshot has the snapshots, under the root: suffix slot u32, a snapshotRec.
	colSnapshot store.Col = 0x1A
	// colNewest has one row, under the root, if there ever was a snapshot: no suffix, a
	// newestRec. Every command looks at it, so it is pinned.
	colNewest store.Col = 0x1B
	// colTrash has removed names that can be restored, under the root: suffix time u64, ino
	// u64, and unless it was the inode's last name, directory u64 and name; a trashRec.
	colTrash store.Col = 0x1C
	// colTrashTime has one row, under the root, if there ever was a trash or removals were
	// upgraded: no suffix, a trashTimeRec. It is pinned.
	colTrashTime store.Col = 0x1D
	// colReplica has one row, under the root of a replica: no suffix, a [Replica].
	colReplica store.Col = 0x1E
	// colMeter has one row, under the root, if the filesystem's throughput ever was limited: no
	// suffix, a [Meter].
	colMeter store.Col = 0x1F
	// colLifecycle has one row, under the root, if the filesystem ever had rules for its tiers:
	// no suffix, a [Lifecycle].
	colLifecycle store.Col = 0x17

	// colCompaction has one row, under the root, once the blob index is maintained: no suffix,
	// a [Compaction].
	colCompaction store.Col = 0x30
	// colBlobIndex counts the versions of each chunk that refer to a blob, under the blob's home:
	// suffix BlobID, ino u64, chunk u32; a countRec.
	colBlobIndex store.Col = 0x31
	// colCandidate has the blobs that may be worth rewriting, under the root: suffix home u64,
	// BlobID; a candidateRec.
	colCandidate store.Col = 0x32

	// colLayout has one row in each range, if the filesystem has regions or was split: no suffix, a
	// [Layout]. It is pinned.
	colLayout store.Col = 0x33
	// colAllocator has one row under each region that has given out a block: no suffix, an allocatorRec.
	colAllocator store.Col = 0x34
	// colCopy has a range's copies of shared rows: suffix column u8, the row's suffix; a valueRec.
	colCopy store.Col = 0x35
	// colCopies finds them, under the root: the same suffix, a copiesRec.
	colCopies store.Col = 0x36
	// colLedger has the usage that a range owes to others: no suffix, a ledgerRec.
	colLedger store.Col = 0x37
	// colHorizon has one row, under the root of a filesystem that was split: no suffix, a horizonRec.
	colHorizon store.Col = 0x38
	// colIntents and colDecisions belong to package intent.
	colIntents   store.Col = 0x39
	colDecisions store.Col = 0x3A
)

// Ino numbers an inode: 40 bits of a block, 24 bits within it. A directory is
// the first of a block, and the files made in it follow it, so that they lie
// together in every column. Numbers are never reused.
type Ino uint64

const (
	blockBits = 24
	blockMask = 1<<blockBits - 1

	// Root is the root directory.
	Root Ino = 1 << blockBits
)

// String returns "inode" and the number.
func (n Ino) String() string { return fmt.Sprintf("inode %d", uint64(n)) }

// Home returns the directory in which a file was made, and a directory itself. Of one that
// has made more than 16 million files it is a number that they share.
func (n Ino) Home() Ino { return n &^ blockMask }

// Next returns the number of the file that is made in a directory behind this one, 0 if that is not
// known.
func (n Ino) Next() Ino {
	if n++; n&blockMask == 0 {
		return 0
	}
	return n
}

// Key returns the key of the inode's rows. Blobs with a file's data are written
// for the owner {filesystem, Key}.
func (n Ino) Key() []byte { return be64(uint64(n)) }

func be64(vs ...uint64) []byte {
	b := make([]byte, 0, 8*len(vs))
	for _, v := range vs {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return b
}

func be32(vs ...uint32) []byte {
	b := make([]byte, 0, 4*len(vs))
	for _, v := range vs {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return b
}

// suffix32 reads the first u32 of a suffix.
func suffix32(suffix []byte) uint32 { return binary.BigEndian.Uint32(suffix) }

// inoOf reads a key.
func inoOf(key []byte) Ino { return Ino(binary.BigEndian.Uint64(key)) }

// suffix64 reads the i-th u64 of a suffix.
func suffix64(suffix []byte, i int) uint64 { return binary.BigEndian.Uint64(suffix[8*i:]) }
