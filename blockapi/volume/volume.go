package volume

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/guestfs"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/store"
)

// Volume is a volume that this process owns.
type Volume struct {
	image
	cfg    Config
	branch machine.Branch
	epoch  uint64
	log    *wal.Log
	memory *memory     // of writes that are not flushed
	freed  func(int64) // gives it back
	lag    *memory     // the same in the journal, where nothing is written over

	ctx    context.Context // of what runs in the background
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	lost   chan struct{}
	end    atomic.Pointer[store.Error] // why it is not served any more
	info   atomic.Pointer[machine.Volume]
	leased atomic.Pointer[time.Time] // until when nobody claims it without force

	flush struct { // guarded by image.mu
		done    machine.LSN   // what the rows have
		wanted  machine.LSN   // somebody waits for it
		hold    machine.LSN   // no flush goes beyond it; 0: it may
		moved   chan struct{} // closed and replaced when done moves
		changed machine.LSN   // the last record with contents
		marked  machine.LSN   // what the last mark says
		written time.Time     // the last write
		asleep  bool          // the flusher wants to hear of the next write
		closing bool          // no more writes

		count   uint64
		took    time.Duration // the last one
		failing bool
		full    error               // of the last one, if it found no space
		busy    map[uint32]struct{} // chunks that were written since the last compaction
	}
	direct struct {
		since     uint32        // guarded by image.mu; no record names a blob that is older
		announced atomic.Bool   // the rows know; until then no record names any
		wanted    chan struct{} // somebody would like that
		batches   batcher       // of the long writes under way
		shunned   atomic.Int64  // until when no blobs are made for writes, in nanoseconds
		flushed   []flushedBlob // guarded by image.mu
	}
	space   admission
	wake    chan struct{} // the flusher
	stalled chan struct{} // the renewer: the journal may be out of reach
	spread  chan struct{} // the marker: more records are spread
	urgent  atomic.Bool   // it is to begin at once
	point   sync.Mutex    // one snapshot or clone at a time
}

// Open claims a volume, recovers what its last owner left in the journal, and serves
// it. With force it does so although another owner's lease stands: that one's writes
// are refused from then on, but what it reads may be old until it notices.
//
// It waits as long as ctx allows for the holders of the journal that it needs.
// Errors: those of [crypt.Open]; machine's ReasonOwned; ReasonEpoch if another process was faster;
// [store.KindUnavailable] with the disks that are missing.
func Open(ctx context.Context, cfg Config, family store.NS, b machine.Branch, force bool) (*Volume, error) {
	v := newVolume(cfg, family, b)
	t, err := v.claim(ctx, force)
	if err != nil {
		return nil, err
	}
	gap, err := v.recover(ctx, t)
	if err != nil {
		v.cancel()
		v.dropLayers()
		err = v.skipAbandonedEra(ctx, t, err)
		if err == nil {
			return Open(ctx, cfg, family, b, false)
		}
		v.release(ctx)
		return nil, err
	}
	v.tasks.Go(v.flusher)
	v.tasks.Go(v.renewer)
	v.tasks.Go(v.compactor)
	v.tasks.Go(v.marker)
	if gap {
		if err := v.flushTo(ctx, v.log.Last()); err != nil {
			v.abandon()
			return nil, err
		}
	}
	return v, nil
}

func newVolume(cfg Config, family store.NS, b machine.Branch) *Volume {
	v := &Volume{cfg: cfg.withDefaults(), branch: b, lost: make(chan struct{}), wake: make(chan struct{}, 1)}
	v.image = newImage(&v.cfg, family, machine.Target{Branch: b})
	v.memory = newMemory(maxDirty, v.cache.dirty, v.lost)
	v.freed = v.memory.give
	v.lag = newMemory(maxLag, nil, v.lost)
	v.flush.moved, v.flush.busy = make(chan struct{}), make(map[uint32]struct{})
	v.direct.wanted, v.space.compact = make(chan struct{}, 1), make(chan struct{}, 1)
	v.space.layout = newMemo[guestfs.Layout]()
	v.space.retained = newMemo[int64]()
	v.ctx, v.cancel = context.WithCancel(context.Background())
	v.stalled = make(chan struct{}, 1)
	v.spread = make(chan struct{}, 1)
	return v
}

func (v *Volume) claim(ctx context.Context, force bool) (*machine.Takeover, error) {
	t, err := v.rows.Volume(ctx, v.family, v.branch)
	if err != nil {
		return nil, err
	}
	// Whoever cannot read the volume must not take it from another.
	if v.pages, err = crypt.Open(ctx, v.cfg.Keys, v.family, &t.Volume.Encryption); err != nil {
		return nil, err
	}
	began := v.cfg.Clock()
	t, err = v.rows.Claim(ctx, v.family, &machine.Claim{
		Branch: v.branch, Owner: v.cfg.Owner, Epoch: t.Volume.Epoch, Lease: uint32(v.cfg.Lease.Milliseconds()), Force: force,
	})
	if err != nil {
		return nil, err
	}
	v.leasedFrom(began)
	v.epoch = t.Volume.Epoch
	v.info.Store(&t.Volume)
	return t, nil
}

// release lets others claim the volume, which could not be served here. If that fails
// too, they wait for the lease.
func (v *Volume) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = v.rows.Renew(ctx, v.family, &machine.Renew{Branch: v.branch, Epoch: v.epoch})
}

// Size returns the size in bytes.
func (v *Volume) Size() int64 { return int64(v.info.Load().Size) << 30 }

// Info returns the volume's row as of the last [Volume.Reload].
func (v *Volume) Info() machine.Volume { return *v.info.Load() }

// Reload reads the volume's row again, because its size, its type or its flags were
// changed.
func (v *Volume) Reload(ctx context.Context) error {
	if err := v.served(); err != nil {
		return err
	}
	t, err := v.rows.Volume(ctx, v.family, v.branch)
	if err == nil {
		v.info.Store(&t.Volume)
	}
	return err
}

// Lost is closed when the volume is not served here any more: another process has
// claimed it, or it was closed. Every method then returns an error of
// [store.KindPrecondition] with [machine.ReasonEpoch].
func (v *Volume) Lost() <-chan struct{} { return v.lost }

// served returns the error of a volume that is not served any more.
func (v *Volume) served() error {
	if err := v.end.Load(); err != nil {
		return err
	}
	return nil
}

// lose ends the service. It neither blocks nor takes a lock.
func (v *Volume) lose(cause error) {
	if v.end.CompareAndSwap(nil, v.gone(cause)) {
		close(v.lost)
		v.cancel()
	}
}

func (v *Volume) gone(cause error) *store.Error {
	return &store.Error{
		Op: "use volume", Kind: store.KindPrecondition, Reason: machine.ReasonEpoch, Resource: v.branch.String(),
		Err: cause, Hint: "this node no longer serves the volume; look up its current owner",
	}
}

// Close flushes everything and gives the volume up, so that the next owner finds an
// empty journal. If that cannot be done until ctx ends, the volume is closed all the
// same and the error returned: nothing is lost, the next owner replays the journal.
func (v *Volume) Close(ctx context.Context) error {
	v.mu.Lock()
	v.flush.closing = true
	v.mu.Unlock()
	err := v.served()
	if err == nil {
		err = v.flushTo(ctx, v.log.Last())
	}
	v.abandon()
	if store.Is(err, store.KindNoSpace) {
		v.release(ctx)
	}
	if err == nil {
		err = v.log.GiveUp(ctx)
	}
	if err == nil {
		err = v.rows.Renew(ctx, v.family, &machine.Renew{Branch: v.branch, Epoch: v.epoch})
	}
	return err
}

// abandon ends the service and all that runs for it. What is not flushed is left to
// the journal.
func (v *Volume) abandon() {
	v.lose(nil)
	v.log.Fail(v.served())
	v.tasks.Wait()
	v.ahead.stop()
	v.scan.stop()
	v.log.Stop()
	v.dropLayers()
}

// dropLayers lets go of the writes in memory.
func (v *Volume) dropLayers() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.mu.layers {
		l.Release()
	}
	v.mu.layers = nil
}
