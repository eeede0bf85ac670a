package store

import "context"

// Log names a write log: that of one volume, by its number in its namespace.
type Log struct {
	NS  NS
	Num uint32
}

// Limits of a record.
const (
	// MaxRecordHead bounds a record's head, in bytes.
	MaxRecordHead = 64
	// MaxRecordBody bounds a record's body, in bytes.
	MaxRecordBody = 1 << 20
)

// Record is one entry of a log. What it says is the service's affair.
type Record struct {
	LSN  uint64 // its place in the log; each is one more than that of the record before
	CRC  uint32 // crc32c (Castagnoli) of Head, then Body
	Head []byte
	Body []byte
}

// Segment names a part of a log that has the same holders from end to end.
// Start is the LSN of its first record. A segment is written under one epoch by
// one writer; a later epoch only completes copies of what is there.
type Segment struct {
	Log    Log
	Number uint32
	Start  uint64
}

// HeldSegment is what a holder has of a segment: the records from the segment's
// start to Last, without a gap.
type HeldSegment struct {
	Number uint32
	Start  uint64
	Last   uint64 // Start-1: no record
	// Whole says that every record that was ever appended here is there. It is
	// false after the holder's machine went down with records that no Sync had
	// covered.
	Whole bool
}

// Journals keeps the newest part of write logs, until the service has moved its
// contents into blobs and rows. A log is cut into segments; each has up to three
// holders, which know nothing of each other. A holder is a disk, and a disk that
// was replaced or wiped is another holder, so that none vouches for what it
// never had.
//
// How many holders make a record safe, who writes, and what follows when one is
// lost, is decided by the service. Holders promise order, epochs and sync.
type Journals interface {
	// Place proposes the holders of n new segments: for each one to three that
	// answer and have room, each in another zone if there are zones enough, else
	// on another node, else on another disk. The nearest comes first, but the
	// caller's node is left out if three others can be had. There is at
	// least one, else the error is [KindUnavailable] or [KindNoSpace].
	Place(n int) ([][]uint32, error)

	// Append adds records to what the holder has of the segment. They must follow
	// it; those that it has already are passed over, so a call whose outcome is
	// unknown may be repeated. On return they outlive the holder's process, not
	// its machine; that the segment was begun outlives both. With no records, it
	// begins the segment. Of a log, one Append runs at a time at a holder.
	//
	// An epoch below the log's fence gives [KindPrecondition] with
	// [ReasonFenced], a gap [KindConflict]; neither changes anything. Full disks
	// give [KindNoSpace]. Records and what they point at must not change until
	// Append returns, and may be reused then.
	Append(ctx context.Context, holder uint32, s Segment, epoch uint64, records []Record) error

	// Sync returns when everything that Append had returned for before Sync was
	// called, in any of the holder's logs, outlives its machine; but for what that
	// machine had lost by then. So it returns the machine's life, which is never 0: if
	// it is another than at the Sync before, what was appended since may be lost, and
	// Fence tells what is there. It may run beside an Append. Syncs that arrive together
	// share one.
	Sync(ctx context.Context, holder uint32) (life uint64, err error)

	// AppendSync is Append followed by Sync, in one round trip.
	AppendSync(ctx context.Context, holder uint32, s Segment, epoch uint64, records []Record) (life uint64, err error)

	// Fence makes the holder refuse epochs of the log below this one, for ever, and
	// tells what it has of the log, in order. It refuses to go back with
	// [ReasonFenced]. On return no Append of an older epoch is running or will
	// succeed.
	Fence(ctx context.Context, holder uint32, l Log, epoch uint64) ([]HeldSegment, error)

	// Read returns records of a segment in order, beginning with LSN from, about
	// max bytes of them and at least one unless there is none. Each passed its
	// CRC in this process; damage gives [KindCorrupt], and a segment that is not
	// there [KindNotFound]. The caller must Release the result.
	Read(ctx context.Context, holder uint32, l Log, segment uint32, from uint64, max int) (*Records, error)

	// Drop forgets the log's segments up to and including number last, which may
	// be the greatest number to forget the log and its fence.
	Drop(ctx context.Context, holder uint32, l Log, last uint32) error

	// Logs returns up to max logs that the holder has anything of, if only a fence, in
	// order, behind one. Whoever looks for logs that nobody needs must ask Logs first and the
	// rows that name them afterwards.
	Logs(ctx context.Context, holder uint32, after Log, max int) ([]Log, error)

	// Holders returns all holders that there are now, the ones that do not answer
	// too.
	Holders() []uint32

	// Leaving returns the holders that are being drained. They serve on, Place proposes
	// none of them, and the drain ends when no segment names them.
	Leaving() []uint32

	// Unsuitable returns further holders that the caller should move its own logs from. Place
	// proposes none of them to this caller.
	Unsuitable() []uint32
}

// ReasonFenced marks the refusal of an epoch that a newer one has replaced.
const ReasonFenced = "fenced"

// ForgetLog, as the last segment of [Journals.Drop], forgets the log whole.
const ForgetLog = ^uint32(0)

// Records is a read result in pooled memory.
type Records struct {
	Records []Record
	release func()
}

// NewRecords wraps records; release, if not nil, is called once by Release.
func NewRecords(rs []Record, release func()) *Records {
	return &Records{Records: rs, release: release}
}

// Release gives the memory back. Further calls do nothing.
func (r *Records) Release() {
	if r.release != nil {
		r.release()
	}
	r.Records, r.release = nil, nil
}
