package fill

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a filler works with.
type Config struct {
	Local  *data.Server // the disks to be filled
	Remote *data.Client
	Blobs  *blob.Client
	Root   *root.Client
	// PassOver asks the owner of a blob whether it refers to it. If it does not,
	// and does so later by a receipt older than gen, it owes the slot then.
	PassOver func(ctx context.Context, owner store.Owner, blob store.BlobID, gen uint32, slot int) (used bool, err error)
	Used     UsedFunc
	Refs     RefsFunc
	Logger   *slog.Logger
	Retries  store.Retries // may be nil

	// Kept asks the owner of a blob, linearizably, whether a journal may name it; see [store.Keeper].
	Kept func(context.Context, store.Owner, store.BlobID) (bool, error)
	// Keepers returns all owners for which Kept can be true.
	Keepers func(context.Context) ([]store.Owner, error)

	Killpoint killpoint.Hook // nil but in tests
}

// retryAfter is how long a slot that could not be finished rests.
const retryAfter = 5 * time.Second

// perDisk is how many slots of a disk are filled at a time: while one lists or
// waits for others' disks, the second keeps this one busy. Urgent slots do not
// count the others, which may be held back for long.
const perDisk = 2

// Filler fills this node's disks. It owns three goroutines, and one for
// each slot being filled.
type Filler struct {
	cfg   Config
	pacer *pacer
	meter meter

	ended  chan struct{} // a job has ended: its disk is free
	marked chan struct{} // a shard was marked

	mu       sync.Mutex
	jobs     map[slotKey]*Progress
	unmended map[placement.DiskID]*pb.MendReport

	verifications map[slotKey]*verification // under mu

	cancel context.CancelFunc
	done   sync.WaitGroup
}

type slotKey struct {
	pg   placement.PGID
	slot int
}

// Progress describes a slot that is being filled.
type Progress struct {
	PG      placement.PGID
	Slot    int // [placement.MaxShards]: the whole group is being re-encoded
	Disk    placement.DiskID
	Gen     uint32
	Started time.Time
	Blobs   int              // looked at so far
	Copied  int              // brought in so far
	Bytes   int64            // of those
	Waits   string           // why it does not go on, empty while it does
	Silent  placement.NodeID // that did not answer a call, if that is why it waits

	encoding placement.Encoding
	retryAt  time.Time
	running  bool
	urgent   bool

	unverified bool // it waits for a scan of the metadata

	partial *partialCursor // owned by the running job, and handed on to the next
}

// Start begins to follow the map.
func Start(cfg Config) *Filler {
	ctx, cancel := context.WithCancel(context.Background())
	f := &Filler{
		cfg: cfg, pacer: newPacer(), jobs: map[slotKey]*Progress{}, cancel: cancel,
		ended: make(chan struct{}, 1), marked: make(chan struct{}, 1), unmended: map[placement.DiskID]*pb.MendReport{},
		verifications: map[slotKey]*verification{},
	}
	f.done.Go(func() { f.run(ctx) })
	f.done.Go(func() { f.watchDamage(ctx) })
	f.done.Go(func() { f.verify(ctx) })
	return f
}

// Close stops all fills; they go on with the node.
func (f *Filler) Close() {
	f.cancel()
	f.done.Wait()
}

// Progress returns the slots that are not complete, with what is known.
func (f *Filler) Progress() []Progress {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []Progress
	for _, p := range f.jobs {
		out = append(out, *p)
	}
	return out
}

// run looks for slots to fill when the map changes, when a job ends, and each
// second.
func (f *Filler) run(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for ctx.Err() == nil {
		_, changed := f.cfg.Root.View().Epoch()
		f.look(ctx)
		select {
		case <-changed:
		case <-f.ended:
		case <-tick.C:
			f.pacer.adjust(f.cfg.Root.Live().Slowdown())
			f.meter.tick()
		case <-ctx.Done():
		}
	}
}

// look starts jobs for the slots of local disks that are not complete, those
// whose group can lose fewest more shards first.
func (f *Filler) look(ctx context.Context) {
	wanted := map[slotKey]bool{}
	for _, s := range f.incomplete() {
		wanted[s.slotKey] = true
		f.begin(ctx, s.slotKey, s.row, s.row.Holders[s.slot], s.left <= 1)
	}
	for _, pg := range f.toReencode() {
		key := slotKey{pg.ID, wholeGroup}
		wanted[key] = true
		f.begin(ctx, key, pg, coordinator(pg), false)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for key, p := range f.jobs {
		if !wanted[key] && !p.running {
			f.track(p).Done()
			delete(f.jobs, key)
			delete(f.verifications, key)
		}
	}
}

func (f *Filler) begin(ctx context.Context, key slotKey, pg *placement.PG, d placement.DiskID, urgent bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := f.jobs[key]
	if p != nil && (p.running || p.backsOff(pg)) {
		p.urgent = urgent
		return
	}
	running := f.runningLocked(d, urgent)
	if running >= perDisk || running > 0 && key.slot == wholeGroup { // a fill always finds room
		return
	}
	last := p
	if last != nil && last.Disk != d {
		f.track(last).Done()
	}
	p = &Progress{PG: pg.ID, Slot: key.slot, Disk: d, Gen: pg.Gen, Started: time.Now(), encoding: pg.Encoding, running: true, urgent: urgent}
	p.partial = &partialCursor{}
	if last != nil {
		p.partial = last.partial
	}
	if last != nil && last.unverified {
		p.Waits, p.Silent, p.unverified = last.Waits, last.Silent, true // it holds until a scan says otherwise
	}
	f.jobs[key] = p
	f.done.Go(func() { f.job(ctx, p, pg) })
}

// backsOff reports whether it is too early for another attempt. A new row ends a slot's backoff, since
// the last attempt's result was for the old one. A re-encoding changes the row itself, so it always waits.
func (p *Progress) backsOff(row *placement.PG) bool {
	return time.Now().Before(p.retryAt) && (row.Gen == p.Gen || p.Slot == wholeGroup)
}

// job fills one slot, or re-encodes a group, and records how that ended.
func (f *Filler) job(ctx context.Context, p *Progress, pg *placement.PG) {
	run, done, failed := f.fillSlot, "slot filled", "backfill of a slot failed; retrying"
	if p.Slot == wholeGroup {
		run, done, failed = f.reencode, "group re-encoded", "re-encoding of a placement group failed; retrying"
	}
	err := run(ctx, p, pg)
	superseded := errors.Is(err, errSuperseded)
	if err == nil || superseded {
		f.track(p).Done()
	} else {
		f.track(p).Note(err)
	}
	f.mu.Lock()
	p.running = false
	if err != nil {
		p.retryAt = time.Now().Add(retryAfter)
	}
	if err != nil && !superseded {
		p.Waits, p.Silent = err.Error(), fabric.SilentNode(err)
	}
	f.mu.Unlock()
	select {
	case f.ended <- struct{}{}:
	default: // it is going to look already
	}
	switch {
	case err == nil:
		f.meter.add(work{slots: 1})
		f.cfg.Logger.Info(done, "pg", pg.ID, "slot", p.Slot, "disk", p.Disk, "copied", p.Copied, "bytes", p.Bytes)
	case ctx.Err() == nil && !superseded:
		f.cfg.Logger.Warn(failed, "pg", pg.ID, "slot", p.Slot, "disk", p.Disk, "err", err)
	}
}

// track returns the task of a job.
func (f *Filler) track(p *Progress) retry.Task {
	if p.Slot == wholeGroup {
		return retry.Track(f.cfg.Retries, "re-encoding", fmt.Sprintf("placement group %d", p.PG))
	}
	return retry.Track(f.cfg.Retries, "backfill", fmt.Sprintf("placement group %d to disk %d", p.PG, p.Disk))
}

// urgent reports whether a job must not be held back. A second failure makes it so while
// it runs.
func (f *Filler) urgent(p *Progress) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return p.urgent
}
