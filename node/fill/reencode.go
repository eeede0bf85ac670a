package fill

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// wholeGroup stands for the slot in the key of a job that re-encodes.
const wholeGroup = placement.MaxShards

// Headroom is the share of each target disk that must be free for a group to begin.
const Headroom = root.ReencodeHeadroom

// coordinator returns the disk whose node re-encodes a group, and which keeps the cursor.
func coordinator(pg *placement.PG) placement.DiskID {
	return pg.Target.Holders[int(pg.ID)%len(pg.Target.Holders)]
}

// toReencode returns the groups that this node is to re-encode now. Fills go first.
func (f *Filler) toReencode() (rows []*placement.PG) {
	view, mine := f.cfg.Root.View(), f.cfg.Local.ByID()
	topo, err := view.Topology()
	if err != nil || view.Plan().GetReencoding() == nil {
		return nil
	}
	for _, pg := range view.PGs() {
		if pg.Target != nil && !root.CanBackfill(topo, pg) && mine[coordinator(pg)] != nil {
			rows = append(rows, pg)
		}
	}
	return rows
}

// reencode writes all blobs of a group to its target and switches the row. All is done under
// one generation, which the compare-and-swap at the end proves.
func (f *Filler) reencode(ctx context.Context, p *Progress, pg *placement.PG) error {
	local := f.cfg.Local.ByID()[p.Disk]
	if local == nil {
		return store.Errorf(store.KindUnavailable, "re-encode", "disk %d is not open", p.Disk)
	}
	cursor, err := local.FillCursor(uint32(pg.ID), pg.Gen)
	advance := func(blob store.BlobID) error { return local.SetFillCursor(pg.Gen, blob) }
	disks, listable := f.sourcesOf(pg)
	if !listable {
		cursor = p.partial.resume(pg.Gen, disks)
		advance = p.partial.advance
	}
	if err == nil && cursor == (store.BlobID{}) {
		err = f.checkHeadroom(pg)
	}
	if err != nil {
		return err
	}
	sources, err := f.fenceAll(ctx, pg, disks)
	if err != nil {
		return err
	}
	for _, s := range sources {
		s.last = cursor
	}
	f.cfg.Killpoint.At("reencode/fenced")
	if err := f.reencodeListed(ctx, p, &merge{f: f, pg: pg, sources: sources}, advance); err != nil {
		return err
	}
	if !listable {
		if err := f.checkUnlisted(ctx, p, pg, disks); err != nil {
			return err
		}
	}
	// A target that has died since its last write would be missing from the start.
	if _, err := f.fenceAll(ctx, pg, pg.Target.Holders); err != nil {
		return err
	}
	f.cfg.Killpoint.At("reencode/complete")
	next := pg.Switched()
	err = f.cfg.Root.SetPG(ctx, &next)
	f.cfg.Killpoint.At("reencode/switched")
	return err
}

func (f *Filler) checkHeadroom(pg *placement.PG) error {
	for _, d := range pg.Target.Holders {
		beat := f.cfg.Root.Live().Disk(d)
		if beat != nil && float64(beat.Free) < Headroom*float64(f.cfg.Root.View().Disk(d).GetBytes()) {
			return store.Errorf(store.KindNoSpace, "re-encode", "less than %.0f %% of disk %d is free; old shards are deleted about half an hour after their placement group is re-encoded", 100*Headroom, d)
		}
	}
	return nil
}

// fenceAll skips no disk, as a fill does: nothing would notice a blob that was left out.
func (f *Filler) fenceAll(ctx context.Context, pg *placement.PG, disks []placement.DiskID) (sources []*source, err error) {
	topo, err := f.cfg.Root.View().Topology()
	if err != nil {
		return nil, err
	}
	for _, d := range disks {
		node, err := f.fence(ctx, topo, d, pg)
		if err != nil {
			return nil, fmt.Errorf("re-encoding needs disk %d to return or be marked out: %w", d, err)
		}
		sources = append(sources, &source{node: node, disk: d, more: true})
	}
	return sources, nil
}

func (f *Filler) reencodeListed(ctx context.Context, p *Progress, m *merge, advance func(store.BlobID) error) error {
	view := f.cfg.Root.View()
	for m.next(ctx) {
		if row := view.PG(p.PG); row == nil || row.Gen != p.Gen {
			return store.Errorf(store.KindConflict, "re-encode", "placement group %d has changed; its re-encoding starts over", p.PG)
		}
		n, err := f.reencodeBlob(ctx, m.pg, m.blob)
		if err != nil {
			return err
		}
		f.note(p, n)
		if err := advance(m.blob); err != nil {
			return err
		}
		// Shard by shard, as the pacer charges no more than a blob at once.
		for range m.pg.Target.Holders {
			if err := f.pacer.wait(ctx, view.Disk(p.Disk), n/len(m.pg.Target.Holders), false); err != nil {
				return err
			}
		}
	}
	return m.err
}

// reencodeBlob takes every blob that can be decoded, since one that nothing refers to may
// yet be committed. Of the others it passes over those that nothing refers to: behind the
// fence they cannot get the shards that an acknowledgement needs. That does not hold for one
// that may have those shards on disks that are marked out.
func (f *Filler) reencodeBlob(ctx context.Context, pg *placement.PG, id store.BlobID) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, mendTimeout)
	defer cancel()
	n, lost := f.cfg.Blobs.Reencode(ctx, pg, id)
	if errors.Is(lost, blob.ErrTombstone) {
		return f.reencodeOverTombstones(ctx, pg, id)
	}
	allAnswered := store.Is(lost, store.KindNotFound) || store.Is(lost, store.KindCorrupt)
	if lost == nil || !allAnswered && !f.tooFewLeft(ctx, pg, id) {
		return n, lost
	}
	owner, err := f.cfg.Blobs.Owner(ctx, id)
	if store.Is(err, store.KindNotFound) && f.noHeaderLeft(ctx, pg, id) {
		return 0, nil // deleted meanwhile
	} else if err != nil {
		return 0, err
	}
	// Before the owner is asked: a commit that comes later must be impossible by then.
	if !allAnswered && f.mayBeAcknowledged(ctx, pg, id) {
		if err := f.checkNoCommitPending(pg); err != nil {
			return 0, fmt.Errorf("key %q of %s has too few shards on the disks that are in: %w", owner.Key, f.cfg.Root.View().Describe(owner.NS), err)
		}
		if err := f.checkNotJournaled(ctx, owner, id); err != nil {
			return 0, err
		}
	}
	if used, err := f.cfg.Used(ctx, owner, id); err != nil || !used {
		return 0, err
	}
	return 0, fmt.Errorf("key %q of %s cannot be re-encoded; bring its disks back or reopen them, and delete it only if they are lost for good: %w", owner.Key, f.cfg.Root.View().Describe(owner.NS), lost)
}
