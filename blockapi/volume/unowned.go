package volume

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"reflect"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/store"
)

// Unowned reads a volume that nobody can claim, because its metadata group has only a read quorum.
// It has every write that a flush or FUA covered. Later writes may be missing, as after a power
// loss, unless a read has returned them. Any number of processes may have one.
//
// Another process may reach other journal replicas. So bytes cannot be read if their last write
// is not known to be on all replicas.
type Unowned struct {
	v      *Volume // without a log or background work
	row    *machine.Unowned
	spread machine.LSN // records up to it may be returned
}

// ErrOutdated reports that the volume has changed since [OpenUnowned].
var ErrOutdated = &store.Error{Op: "read volume", Kind: store.KindUnavailable, Err: errors.New("its metadata has changed")}

// errUndecided is the error of bytes whose last write the other journal replicas may lack.
var errUndecided = &store.Error{
	Op: "read volume", Kind: store.KindUnavailable, Reason: store.ReasonNoQuorum,
	Err: errors.New("the outcome of a recent write to these bytes is unknown until the volume's group has a quorum again"),
}

// OpenUnowned replays what the reachable journal replicas have. The volume's owner loses it.
func OpenUnowned(ctx context.Context, cfg Config, family store.NS, b machine.Branch) (*Unowned, error) {
	v := newVolume(cfg, family, b)
	v.pageMap = v.rows.UnownedPageMap
	u := &Unowned{v: v}
	if err := u.open(ctx); err != nil {
		u.Close()
		return nil, err
	}
	return u, nil
}

func (u *Unowned) open(ctx context.Context) (err error) {
	v := u.v
	u.row, err = v.rows.Unowned(ctx, v.family, v.branch)
	if err != nil {
		return err
	}
	v.pages, err = crypt.Open(ctx, v.cfg.Keys, v.family, &u.row.Volume.Encryption)
	if err != nil {
		return err
	}
	r, spread, err := wal.Peek(ctx, &wal.Config{
		Journals: v.cfg.Journals, Family: v.family, Branch: v.branch, Epoch: u.row.Volume.Epoch + 1, Key: v.pages.Key,
	}, u.row)
	if err != nil {
		return err
	}
	v.flush.done = u.row.Volume.Flushed
	err = v.replay(ctx, r, nil)
	u.spread = max(spread, r.Marked())
	return replayError(err)
}

// checkDecided fails if the last write of any of n bytes at off is not known to be spread.
func (u *Unowned) checkDecided(off, n int64) error {
	u.v.mu.Lock()
	defer u.v.mu.Unlock()
	for _, l := range u.v.mu.layers {
		for p := range l.Pieces(off, off+n) {
			if p.Rec.LSN > u.spread {
				return errUndecided
			}
		}
	}
	return nil
}

// Info returns the volume's row, for which every successful read is current.
func (u *Unowned) Info() *machine.Volume { return &u.row.Volume }

// Read is [Volume.Read]. It fails with [ErrOutdated] once the volume may have other contents.
func (u *Unowned) Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error {
	err := u.checkDecided(off, int64(len(p)))
	if err == nil {
		_, err = u.v.read(ctx, p, off, holes, false)
	}
	if outdated := u.Check(ctx); outdated != nil {
		return outdated
	}
	return err
}

// Extents is [Volume.Extents]. The result counts only if a later [Unowned.Check] succeeds.
func (u *Unowned) Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error] {
	return func(yield func(nbd.Extent, error) bool) {
		err := u.checkDecided(off, n)
		if err != nil {
			yield(nbd.Extent{}, cmp.Or(u.Check(ctx), err))
			return
		}
		u.v.extents(ctx, since, off, n, yield)
	}
}

// Check returns [ErrOutdated] if the row has changed. No owner can make a write certain without
// changing it, so what was read before a successful check is current.
func (u *Unowned) Check(ctx context.Context) error {
	now, err := u.v.rows.Unowned(ctx, u.v.family, u.v.branch)
	if err == nil && !reflect.DeepEqual(now, u.row) {
		return ErrOutdated
	}
	return err
}

// Close frees the replayed writes. No read may be running.
func (u *Unowned) Close() {
	u.v.cancel()
	u.v.dropLayers()
}

// ReachFlushed is like [Reach], but does without retired journal replicas if the others have every
// write that a flush or FUA covered.
func ReachFlushed(ctx context.Context, cfg Config, family store.NS, b machine.Branch, row *machine.Takeover) error {
	return wal.ReachCertain(ctx, &wal.Config{Journals: cfg.Journals, Family: family, Branch: b, Epoch: row.Volume.Epoch}, row)
}

// yieldIfReadOnly gives the volume up if its journal is out of reach and its rows can be read but
// not changed. Reads then go on without an owner; here they would wait for the journal.
func (v *Volume) yieldIfReadOnly(renewal error) {
	if !store.NoQuorum(renewal) || !v.log.Stalled() {
		return
	}
	if _, err := v.rows.Unowned(v.ctx, v.family, v.branch); err == nil && v.log.Stalled() {
		v.lose(renewal)
		v.log.Fail(v.served())
	}
}
