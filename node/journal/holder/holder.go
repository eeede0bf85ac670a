package holder

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/rounds"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// Disk is what a holder needs of the disk that it is on. [disk.Disk] says what
// each method promises.
type Disk interface {
	Identity() disk.Identity
	FS() diskfs.FS
	Journaled() bool
	BeginJournal() error
	Room(n int64, frees bool) error
	Took(n int64)
	Failed() error
	Fail(cause error) error
}

var _ Disk = (*disk.Disk)(nil)

// Options tune a holder. Zero values take the defaults given.
type Options struct {
	// FileBytes is the size of a file, whole pages; for a disk it must never change.
	// Default: 32 MiB.
	FileBytes int64
	// MaxBytes bounds the files together. Default: 64 files.
	MaxBytes int64
	// Boot is new at each boot of the machine. Default: the kernel's boot id.
	Boot [16]byte
	// AfterFailure says that a sync may have failed in this boot. The journal is then read
	// from the device, and trusted no more than after a power loss.
	AfterFailure bool
}

func (o *Options) setDefaults() {
	if o.FileBytes == 0 {
		o.FileBytes = 32 << 20
	}
	if o.MaxBytes == 0 {
		o.MaxBytes = 64 * o.FileBytes
	}
	if o.Boot == ([16]byte{}) {
		o.Boot = bootID()
	}
}

// Holder is the journal of one disk. Its methods may be called from any
// goroutine.
type Holder struct {
	disk  Disk
	o     Options
	syncs *rounds.Rounds // of flush
	count counters
	full  atomic.Bool // no file can be had for the next records

	tail    tail
	lastSeq uint64 // of the newest file; owned by whoever holds tail
	damage  error  // that Open found and could go on behind
	life    uint64

	// The index. What it points at is changed with tail and mu held, and read with
	// either.
	mu       sync.Mutex
	logs     map[store.Log]*log
	segments map[uint64]*segment // by id
	files    map[uint32]*file
	lastID   uint64

	ops struct {
		sync.Mutex
		closed  bool
		running sync.WaitGroup
	}
}

// Open opens the journal of a disk and recovers it. It makes no file before there
// is something to hold. One that lost what was synced gives [store.KindCorrupt].
func Open(d Disk, o Options) (*Holder, error) {
	o.setDefaults()
	if o.FileBytes%pageSize != 0 || o.FileBytes < 16*pageSize || o.FileBytes > 1<<31 {
		return nil, store.Errorf(store.KindInvalid, "open journal", "files of %d bytes", o.FileBytes)
	}
	h := &Holder{disk: d, o: o, logs: map[store.Log]*log{}, segments: map[uint64]*segment{}, files: map[uint32]*file{}}
	h.syncs = rounds.New(h.flush)
	if err := h.load(); err != nil {
		return nil, errors.Join(err, h.closeFiles())
	}
	if h.life = binary.BigEndian.Uint64(o.Boot[:]) | 1; h.damage != nil || o.AfterFailure {
		h.life = rand.Uint64() | 1
	}
	return h, nil
}

// Damage tells what was damaged when the journal was opened, nil if nothing was.
func (h *Holder) Damage() error { return h.damage }

// Suspect reports whether the next Open in this boot needs [Options.AfterFailure] too, because there
// was no room to record which segments are not whole.
func (h *Holder) Suspect() bool {
	h.tail.Lock()
	defer h.tail.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.o.AfterFailure && h.tail.old && len(h.logs) > 0
}

// Life tells this boot of the machine from others. After damage it is new too.
func (h *Holder) Life() uint64 { return h.life }

// begin counts a call in, so that Close waits for it; end counts it out.
func (h *Holder) begin(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	h.ops.Lock()
	defer h.ops.Unlock()
	if h.ops.closed {
		return &store.Error{Op: "use journal", Kind: store.KindUnavailable, Reason: "closed"}
	}
	h.ops.running.Add(1)
	return nil
}

func (h *Holder) end() { h.ops.running.Done() }

// Close waits for running calls, syncs everything and closes the files. A machine
// that goes down afterwards takes nothing with it, and the holder knows.
func (h *Holder) Close() error { return h.stop(true) }

// Abandon closes the files as if the process had been killed.
func (h *Holder) Abandon() error { return h.stop(false) }

func (h *Holder) stop(clean bool) error {
	h.ops.Lock()
	closed := h.ops.closed
	h.ops.closed = true
	h.ops.Unlock()
	if closed {
		return nil
	}
	h.ops.running.Wait()
	var err error
	if clean && h.disk.Failed() == nil {
		err = h.rest(context.Background(), true)
	}
	h.syncs.Wait()
	return errors.Join(err, h.closeFiles())
}

func (h *Holder) closeFiles() error {
	var errs []error
	for _, f := range h.files {
		errs = append(errs, f.Close())
		h.disk.Took(-f.room)
	}
	return errors.Join(errs...)
}

// unavailable is the error of a call that met a [diskfs.Transient] error, and may be repeated.
func unavailable(op string, cause error) error {
	return &store.Error{Op: op, Kind: store.KindUnavailable, Err: cause}
}

func noSpace(cause error) error {
	return &store.Error{Op: "write journal", Kind: store.KindNoSpace, Err: cause,
		Hint: "the journal drains automatically once volumes can be flushed; see `cairn status`"}
}
