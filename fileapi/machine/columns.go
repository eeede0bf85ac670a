package machine

import (
	"encoding/binary"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// The columns of the file machine. Numbers are stored. The key of a row is
// [Ino.Key] of the inode that it belongs to, else of the root. In a filesystem with regions, the rows of
// ColHeld, ColOrphan, ColKept, ColTrash and ColCandidate are under the inode's region instead; see index.go.
const (
	// ColInode has an inode: no suffix, an InodeRec.
	ColInode store.Col = 0x20
	// ColEntry finds a directory's entries: suffix name, an EntryRec.
	ColEntry store.Col = 0x21
	// ColChunk has a file's data: suffix chunk u32, a chunkRec.
	ColChunk store.Col = 0x22
	// ColOrder has the entries of ColEntry in the order of their making: suffix
	// cookie u64, an OrderRec.
	ColOrder store.Col = 0x23
	// ColBlob counts what names each blob that was written for an inode: suffix
	// BlobID, a blobRec.
	ColBlob store.Col = 0x24
	// ColXattr has extended attributes: suffix name, a ValueRec.
	ColXattr store.Col = 0x25
	// ColLock has the locks of an inode: no suffix, a lockRec.
	ColLock store.Col = 0x26
	// ColLease has the leases on an inode: no suffix, a leaseRec.
	ColLease store.Col = 0x27
	// ColOpen tells who has an inode open: suffix session u64, a format byte or, of an NFS client, a statesRec.
	ColOpen store.Col = 0x28
	// ColSession has the sessions, under the root: suffix session u64, a
	// sessionRec.
	ColSession store.Col = 0x29
	// ColHeld finds what a session holds, under the root: suffix session u64,
	// kind u8, ino u64, a heldRec.
	ColHeld store.Col = 0x2A
	// ColOrphan has the inodes without a name, under the root: suffix time u64,
	// ino u64, a format byte.
	ColOrphan store.Col = 0x2B
	// ColUser has what each user's files take, under the root: suffix uid u32, a
	// userRec.
	ColUser store.Col = 0x2C
	// ColParent tells where an inode with several names has them: suffix ino u64
	// of the directory, a CountRec.
	ColParent store.Col = 0x2D
	// ColInline has the bytes of small writes: suffix chunk u32, number u32, a
	// ValueRec.
	ColInline store.Col = 0x2F
	// ColFS has one row, under the root: no suffix, a fsRec.
	ColFS store.Col = 0x2E

	// ColOld has rows of other columns as snapshots need them, under the inode that they
	// belong to: suffix column u8, the row's suffix, snapshot u64; the row as it was.
	ColOld store.Col = 0x18
	// ColKept finds the rows of ColOld by snapshot, under the root: suffix snapshot u64, ino
	// u64, column u8, the row's suffix; a format byte. Behind [newestRec.base] it also has
	// those that were not there: see follow.go.
	ColKept store.Col = 0x19
	// ColSnapshot has the snapshots, under the root: suffix slot u32, a snapshotRec.
	ColSnapshot store.Col = 0x1A
	// ColNewest has one row, under the root, if there ever was a snapshot: no suffix, a
	// newestRec. Every command looks at it, so it is pinned.
	ColNewest store.Col = 0x1B
	// ColTrash has removed names that can be restored, under the root: suffix time u64, ino
	// u64, and unless it was the inode's last name, directory u64 and name; a trashRec.
	ColTrash store.Col = 0x1C
	// ColTrashTime has one row, under the root, if there ever was a trash or removals were
	// upgraded: no suffix, a trashTimeRec. It is pinned.
	ColTrashTime store.Col = 0x1D
	// ColReplica has one row, under the root of a replica: no suffix, a [Replica].
	ColReplica store.Col = 0x1E
	// ColMeter has one row, under the root, if the filesystem's throughput ever was limited: no
	// suffix, a [Meter].
	ColMeter store.Col = 0x1F
	// ColLifecycle has one row, under the root, if the filesystem ever had rules for its tiers:
	// no suffix, a [Lifecycle].
	ColLifecycle store.Col = 0x17

	// ColCompaction has one row, under the root, once the blob index is maintained: no suffix,
	// a [Compaction].
	ColCompaction store.Col = 0x30
	// ColBlobIndex counts the versions of each chunk that refer to a blob, under the blob's home:
	// suffix BlobID, ino u64, chunk u32; a CountRec.
	ColBlobIndex store.Col = 0x31
	// ColCandidate has the blobs that may be worth rewriting, under the root: suffix home u64,
	// BlobID; a candidateRec.
	ColCandidate store.Col = 0x32

	// ColLayout has one row in each range, if the filesystem has regions or was split: no suffix, a
	// [Layout]. It is pinned.
	ColLayout store.Col = 0x33
	// ColAllocator has one row under each region that has given out a block: no suffix, an allocatorRec.
	ColAllocator store.Col = 0x34
	// ColCopy has a range's copies of shared rows: suffix column u8, the row's suffix; a ValueRec.
	ColCopy store.Col = 0x35
	// ColCopies finds them, under the root: the same suffix, a copiesRec.
	ColCopies store.Col = 0x36
	// ColPendingUsage has the usage that a range has yet to add to rows of others: no suffix, a pendingUsageRec.
	ColPendingUsage store.Col = 0x37
	// ColOrphanEpoch has one row, under the root of a filesystem that was split: no suffix, an orphanEpochRec.
	ColOrphanEpoch store.Col = 0x38
	// ColIntents and ColDecisions belong to package intent.
	ColIntents   store.Col = 0x39
	ColDecisions store.Col = 0x3A
)

// Ino numbers an inode: 40 bits of a block, 24 bits within it. A directory is
// the first of a block, and the files made in it follow it, so that they lie
// together in every column. Numbers are never reused.
type Ino uint64

const (
	BlockBits = 24
	BlockMask = 1<<BlockBits - 1

	// Root is the root directory.
	Root Ino = 1 << BlockBits
)

// String returns "inode" and the number.
func (n Ino) String() string { return fmt.Sprintf("inode %d", uint64(n)) }

// Home returns the directory in which a file was made, and a directory itself. Of one that
// has made more than 16 million files it is a number that they share.
func (n Ino) Home() Ino { return n &^ BlockMask }

// Key returns the key of the inode's rows. Blobs with a file's data are written
// for the owner {filesystem, Key}.
func (n Ino) Key() []byte { return BE64(uint64(n)) }

func BE64(vs ...uint64) []byte {
	b := make([]byte, 0, 8*len(vs))
	for _, v := range vs {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return b
}

func Be32(vs ...uint32) []byte {
	b := make([]byte, 0, 4*len(vs))
	for _, v := range vs {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return b
}

// InoOf reads a key.
func InoOf(key []byte) Ino { return Ino(binary.BigEndian.Uint64(key)) }
