package fill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// fillSlot brings all shards of a slot to its disk and clears the slot's prev.
func (f *Filler) fillSlot(ctx context.Context, p *Progress, pg *placement.PG) error {
	policy := f.cfg.Root.View().Policy(pg.Policy)
	if policy == nil {
		return store.Errorf(store.KindUnavailable, "fill slot", "policy %d is not in the map", pg.Policy)
	}
	topo, err := f.cfg.Root.View().Topology()
	if err != nil {
		return err
	}
	local := f.cfg.Local.ByID()[p.Disk]
	if local == nil {
		return store.Errorf(store.KindUnavailable, "fill slot", "disk %d is not open", p.Disk)
	}
	cursor, err := local.FillCursor(uint32(pg.ID), p.Gen)
	if err != nil {
		return err
	}
	f.cfg.Killpoint.At("fill/begun")
	m := f.openMerge(ctx, topo, pg, policy, cursor)
	f.cfg.Killpoint.At("fill/fenced")
	stuck := 0
	for m.next(ctx) {
		if pg = f.mine(p); pg == nil {
			return errSuperseded
		}
		id := disk.ShardID{Blob: m.blob, Index: m.pg.Encoding.Index(p.Slot)}
		n, err := f.bring(ctx, local, pg.Gen, id, f.urgent(p))
		switch {
		case err == nil:
			f.note(p, n)
		case store.Is(err, store.KindStaleMap) && f.outdated(ctx, pg):
			return errSuperseded
		case !errors.Is(err, errNotRebuilt) || ctx.Err() != nil:
			return err // of this disk, or the row has changed: no use to go on
		case !f.passOver(ctx, pg, id):
			stuck++
			f.cfg.Logger.Debug("shard not rebuilt", "blob", id.Blob, "shard", id.Index, "err", err)
		}
		if stuck == 0 && m.unsure == nil && !m.partial {
			if err := local.SetFillCursor(p.Gen, m.blob); err != nil {
				return err
			}
		}
	}
	if m.err != nil {
		return m.err
	}
	if stuck > 0 {
		return store.Errorf(store.KindUnavailable, "fill slot", "%d blobs have too few readable shards", stuck)
	}
	if m.unsure != nil {
		return m.unsure
	}
	if m.partial {
		if err := f.checkNoneJournaled(ctx, pg); err != nil {
			return err
		}
	}
	// Without redundancy, a blob may also have been lost with an earlier target of this move.
	if m.partial || policy.M == 0 {
		if err := f.verified(p); err != nil {
			return err
		}
	}
	return f.finish(ctx, p)
}

func (f *Filler) note(p *Progress, n int) {
	f.meter.add(work{bytes: float64(n)})
	f.mu.Lock()
	defer f.mu.Unlock()
	if n > 0 && p.Copied == 0 { // the attempt has got further than the last one
		f.track(p).Done()
	}
	p.Blobs++
	if n > 0 {
		p.Copied++
		p.Bytes += int64(n)
	}
}

// mine returns the newest row of the group, or nil if the slot is not this disk's
// to fill any more. After two changes of the row, the slot may have been at another disk in
// between, and have shards that the job has not listed.
func (f *Filler) mine(p *Progress) *placement.PG {
	row := f.cfg.Root.View().PG(p.PG)
	if row == nil || row.Encoding != p.encoding || row.Holders[p.Slot] != p.Disk || row.PrevOf(p.Slot) == 0 || row.Gen > p.Gen+1 {
		return nil
	}
	return row
}

// outdated reports whether the root has a newer row of the group. Another node may have fenced this
// one's disk with that row before the row arrives here.
func (f *Filler) outdated(ctx context.Context, pg *placement.PG) bool {
	if f.cfg.Root.Sync(ctx) != nil {
		return false
	}
	row := f.cfg.Root.View().PG(pg.ID)
	return row != nil && row.Gen > pg.Gen
}

// finish clears the slot's prev in the newest row, if it still is this disk's.
func (f *Filler) finish(ctx context.Context, p *Progress) error {
	row := f.mine(p)
	if row == nil {
		return errSuperseded
	}
	next, err := row.Done(p.Slot, p.Disk)
	if err != nil {
		return err
	}
	f.cfg.Killpoint.At("fill/complete")
	err = f.cfg.Root.SetPG(ctx, &next)
	if store.Is(err, store.KindConflict) {
		return errSuperseded
	}
	return err
}

// errSuperseded ends a job whose row has changed. If the slot is still this disk's, a new job begins
// as soon as this node has the new row.
var errSuperseded = errors.New("the placement group has changed")

// errNotRebuilt marks the error of a shard that could not be had from the others.
var errNotRebuilt = errors.New("the shard was not rebuilt")

// bring makes sure that one shard is on a local disk; it returns the bytes that
// had to be brought in. A deleted blob that nothing refers to needs no shard.
func (f *Filler) bring(ctx context.Context, local *disk.Disk, gen uint32, id disk.ShardID, urgent bool) (int, error) {
	states, err := local.Has(ctx, []disk.ShardID{id})
	if err != nil || states[0] == disk.Present {
		return 0, err
	}
	if states[0] == disk.Deleted {
		if dropped, err := f.dropTombstoneIfUsed(ctx, local, id.Blob); !dropped {
			return 0, err
		}
	}
	r, err := f.cfg.Blobs.Rebuild(ctx, id.Blob, id.Index)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errNotRebuilt, err)
	}
	defer r.Data.Release()
	n := r.Data.Len()
	if err := f.pacer.wait(ctx, f.cfg.Root.View().Disk(local.Identity().Disk), n, urgent); err != nil {
		return 0, err
	}
	f.cfg.Killpoint.At("fill/shard-rebuilt")
	sh := disk.Shard{ShardID: id, K: r.K, M: r.M, BlobLen: uint32(r.BlobLen), Owner: r.Owner}
	err = local.Write(ctx, sh, gen, r.Data.Parts(), disk.CRC(r.Data.Parts()...))
	f.cfg.Killpoint.At("fill/shard-stored")
	if store.Is(err, store.KindConflict) && store.ReasonOf(err) == "deleted" {
		return 0, nil
	}
	return n, err
}

// passOver reports whether a blob that could not be rebuilt is nobody's: no journal may name it, and its
// owner says, in its log, that nothing refers to it. If that changes later, the
// receipt is older than the row and the debt is recorded. A blob that tells no owner
// is passed over if it cannot have been acknowledged, as when only a damaged stray is left.
func (f *Filler) passOver(ctx context.Context, pg *placement.PG, id disk.ShardID) bool {
	owner, err := f.cfg.Blobs.Owner(ctx, id.Blob)
	if err != nil {
		return !f.mayBeAcknowledged(ctx, pg, id.Blob)
	}
	if journaled, err := f.mayBeJournaled(ctx, pg, owner, id.Blob); journaled || err != nil {
		return false
	}
	_, slot := placement.SplitIndex(id.Index)
	used, err := f.cfg.PassOver(ctx, owner, id.Blob, pg.Gen, slot)
	return err == nil && !used
}

// merge walks the union of several disks' lists of one group.
type merge struct {
	f       *Filler
	pg      *placement.PG
	sources []*source
	blob    store.BlobID
	err     error
	unsure  error // there may be blobs that no source lists
	partial bool  // the same, on disks that are marked out
}

// source is one disk's list, a page at a time.
type source struct {
	node placement.NodeID
	disk placement.DiskID
	page []disk.Entry
	more bool
	last store.BlobID
}

// pageSize is how many entries are asked of a disk at a time.
const pageSize = 2000

// fenceTimeout is how long a disk may take to fence before it counts as silent.
const fenceTimeout = 5 * time.Second

// openMerge fences the group at all its disks and opens the lists of those that
// answer, behind the cursor. The others' slots are blind if what is silent may come back, that is,
// if it counts, and lost otherwise; a slot that is being filled is as good as the
// disk before it.
//
// An acknowledged blob has shards in k+1 slots at least, so with k or fewer blind
// and lost ones each is in some list. With more, one may be on blind disks only:
// then what is listed is brought in, but the slot is not complete until they
// answer or are given up. A blob may also be on lost disks only: then the slot is
// not complete while the metadata refers to it (verify.go).
func (f *Filler) openMerge(ctx context.Context, topo *placement.Topology, pg *placement.PG, policy *placement.Policy, cursor store.BlobID) *merge {
	m := &merge{f: f, pg: pg}
	silent := map[placement.DiskID]bool{}
	var last error
	for _, d := range slices.Concat(pg.Holders, pg.Sources()) {
		if _, seen := silent[d]; seen {
			continue
		}
		node, err := f.fence(ctx, topo, d, pg)
		if silent[d] = err != nil; err != nil {
			last = err
			continue
		}
		m.sources = append(m.sources, &source{node: node, disk: d, more: true, last: cursor})
	}
	blind, lost := 0, 0
	for i := range pg.Holders {
		unheard := slices.DeleteFunc(pg.DisksOf(i), func(d placement.DiskID) bool { return !silent[d] })
		switch {
		case slices.ContainsFunc(unheard, topo.Counted):
			blind++
		case len(unheard) > 0:
			lost++
		}
	}
	k := min(int(policy.K), policy.N()-1) // a code without parity has no k+1 slots
	m.partial = lost > k
	if blind > 0 && blind+lost > k {
		m.unsure = store.Errorf(store.KindUnavailable, "fill slot", "%d slots of group %d cannot be listed: %w", blind, pg.ID, last)
	}
	return m
}

func (f *Filler) fence(ctx context.Context, topo *placement.Topology, d placement.DiskID, pg *placement.PG) (placement.NodeID, error) {
	node, ok := topo.NodeOf(d)
	if !ok {
		return 0, store.Errorf(store.KindUnavailable, "fence", "disk %d is not in the map", d)
	}
	ctx, cancel := context.WithTimeout(ctx, fenceTimeout)
	defer cancel()
	return node.ID, f.cfg.Remote.Fence(ctx, node.ID, d, pg.ID, pg.Gen)
}

// next moves to the next blob that any disk has.
func (m *merge) next(ctx context.Context) bool {
	for m.err == nil {
		var low *store.BlobID
		for _, s := range m.sources {
			if m.err = m.refill(ctx, s); m.err != nil {
				return false
			}
			if len(s.page) > 0 && (low == nil || bytes.Compare(s.page[0].Blob[:], low[:]) < 0) {
				low = &s.page[0].Blob
			}
		}
		if low == nil {
			return false
		}
		m.blob = *low
		if m.take() {
			return true
		}
	}
	return false
}

// take drops the entries of the current blob and reports whether it has a shard in the
// row's encoding. A tombstone on another disk does not count against it.
func (m *merge) take() (live bool) {
	for _, s := range m.sources {
		for len(s.page) > 0 && s.page[0].Blob == m.blob {
			_, current := m.pg.Slot(s.page[0].Index)
			live = live || current && s.page[0].State != disk.Deleted
			s.page = s.page[1:]
		}
	}
	return live
}

// refill fetches the next page of a list. A disk that stops answering ends the
// merge: the slot is tried again.
func (m *merge) refill(ctx context.Context, s *source) error {
	if len(s.page) > 0 || !s.more {
		return nil
	}
	page, more, err := m.f.cfg.Remote.List(ctx, s.node, s.disk, m.pg.ID, s.last, pageSize)
	if err != nil {
		return fmt.Errorf("list group %d at disk %d: %w", m.pg.ID, s.disk, err)
	}
	s.page, s.more = page, more && len(page) > 0
	if len(page) > 0 {
		s.last = page[len(page)-1].Blob
	}
	return nil
}
