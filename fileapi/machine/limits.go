package machine

import "github.com/cairn-storage/cairn/store"

// Limits of a filesystem.
const (
	// MaxSnapshots is how many snapshots a filesystem may have.
	MaxSnapshots = 1000
	// MaxIdle is the longest time after which a file moves to another tier, in days.
	MaxIdle = 3660
	// MaxTrash is the longest time for which removed inodes are kept, in milliseconds: a year.
	MaxTrash = 366 * 24 * 3600_000
	// MaxName bounds a name, MaxTarget the target of a symbolic link, in bytes: these are
	// the longest that Linux takes.
	MaxName   = 255
	MaxTarget = 4095
	// MaxLinks is how many names a file, and how many directories a directory,
	// may have.
	MaxLinks = 65_000
	// MaxPath bounds the names of a [Path], with a "/" behind each directory, in bytes.
	MaxPath = 1024
	// MaxTag bounds the tag of a file's bytes.
	MaxTag = 128
	// MaxSize is the largest file, in bytes: 16 TiB.
	MaxSize = 16 << 40
	// ChunkSize is what one chunk row holds of a file, in bytes.
	ChunkSize = 4 << 20
	// MaxGroups is how many further groups a caller may have.
	MaxGroups = 1024
	// MaxXattrName and MaxXattr bound an extended attribute, in bytes, and
	// MaxXattrs all of an inode, with their names.
	MaxXattrName = 255
	MaxXattr     = 64 << 10
	MaxXattrs    = 256 << 10
)

// Limits of sessions and locks.
const (
	// MinLease and MaxLease bound a session's lease, in milliseconds.
	MinLease = 1000
	MaxLease = 10 * 60_000
	// MaxLocks is how many locks an inode may have, held and waited for.
	MaxLocks = 1024
	// MaxLeases is how many leases one command may ask for.
	MaxLeases = 1024
	// MaxBatch is how many parts a Batch may have.
	MaxBatch = 256
	// ReservedDirs is how many numbers one Reserve draws.
	ReservedDirs = 256
)

// Limits of one command or query. They bound its work.
const (
	// MaxPage is the most entries in one page of a listing.
	MaxPage = 4096
	// MaxChanges is the most rows in one page of what a replica gets.
	MaxChanges = 1000
	// MaxSlices is how many slices one Write may have.
	MaxSlices = 256
	// MaxInline is how many bytes of a slice may travel in the command.
	MaxInline = 16 << 10
	// MaxBlobs is how many blobs one Write may bring, and MaxPut one Put.
	MaxBlobs = 64
	MaxPut   = 1024
	// MaxExtents is how many extents a chunk may have. Beyond FewExtents, or with
	// more than FewInline bytes that are not in blobs, it should be compacted.
	MaxExtents = 4096
	FewExtents = 64
	FewInline  = 128 << 10
	// ShiftUnit is what Shift's offset and length are multiples of.
	ShiftUnit = 4096
	// MaxCopy is the most bytes that one command copies by reference.
	MaxCopy = 1 << 30
	// StepChunks is how many chunk rows one command removes or moves, or one query
	// looks at: those of 16 GiB.
	StepChunks = 4096
	// MaxHoldings is how much one query counts of what a session holds.
	MaxHoldings = 1 << 16
	// stepErase is the most rows that one step of Erase removes.
	stepErase = 1000
	// MaxGather is how many files one command puts together.
	MaxGather = 1024
	// StepPaths is how many entries one step of a listing by paths looks at.
	StepPaths = 10_000
	// MaxText bounds any string of a command where nothing shorter does.
	MaxText = 8192
	// PageBytes is the size at which a reply is cut.
	PageBytes = 1 << 20
)

// maxChunk is the last chunk of the largest file.
const maxChunk = MaxSize/ChunkSize - 1

func checkPage(n int) error {
	if n < 1 || n > MaxPage {
		return Refuse(store.KindInvalid, ReasonArgument, "a page of %d entries", n)
	}
	return nil
}
