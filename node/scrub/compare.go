package scrub

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// listPage is how many shards are asked of a disk at a time.
const listPage = 2000

var errGroupChanged = errors.New("the placement group changed during the comparison")

// comparison is that of one slot with the others of its placement group.
type comparison struct {
	*comparer
	pg   *placement.PG
	slot uint8
	seen map[disk.HourDigest]bool // the slot's own, and those that were listed
}

// evidence says whether a comparison has found all shards that a disk lacks.
type evidence int

const (
	tooLittle evidence = iota
	enough             // nothing failed, and half of the other holders, rounded down, have answered
	onlyCopy           // the disk serves the group alone: no other complete copy has answered
)

// compare marks the shards of a group that the disk lacks. Holders that do not answer
// are added to silent, and those in it are not asked.
func (c *comparer) compare(ctx context.Context, pg *placement.PG, silent map[placement.DiskID]error) (_ evidence, last error) {
	topo, err := c.cfg.Root.View().Topology()
	if err != nil {
		return tooLittle, err
	}
	x := comparison{
		comparer: c, pg: pg, slot: uint8(slices.Index(pg.Holders, c.id)), seen: map[disk.HourDigest]bool{},
	}
	own, err := c.disk.SlotDigest(ctx, uint32(pg.ID), pg.Encoding.Index(int(x.slot)))
	if err != nil {
		return tooLittle, err
	}
	for _, h := range own {
		x.seen[h] = true
	}
	asked, answered, failed := 0, 0, false
	witnessed := false
	for slot, other := range pg.Holders {
		if node, ok := topo.NodeOf(other); ok && other != c.id && topo.Counted(other) {
			asked++
			if err := x.with(ctx, node.ID, other, silent); err != nil {
				last = fmt.Errorf("compare with disk %d of %s: %w", other, node.Name, err)
				failed = failed || silent[other] == nil
				continue
			}
			answered++
			witnessed = witnessed || pg.PrevOf(slot) == 0
		}
	}
	policy := c.cfg.Root.View().Policy(pg.Policy)
	replicated := policy != nil && policy.K == 1 && len(pg.Holders) > 1
	switch {
	case failed:
		return tooLittle, last
	case replicated && !witnessed:
		return onlyCopy, last
	case last == nil || answered >= max(asked/2, 1):
		return enough, last
	}
	return tooLittle, last
}

// with looks through the hours in which another holder has other blobs.
func (x *comparison) with(ctx context.Context, node placement.NodeID, other placement.DiskID, silent map[placement.DiskID]error) error {
	if err := silent[other]; err != nil {
		return err
	}
	call, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	hours, err := x.cfg.Remote.Digest(call, node, other, x.pg.ID)
	silent[other] = err
	for _, h := range hours {
		if !x.seen[h] {
			failed := x.hour(ctx, node, other, int64(h.Hour)*3600)
			x.seen[h], err = failed == nil, cmp.Or(err, failed)
		}
	}
	return err
}

// hour checks the blobs that another holder has of the hour from second begin on.
func (x *comparison) hour(ctx context.Context, node placement.NodeID, other placement.DiskID, begin int64) error {
	end := begin + 3600
	after := store.MakeBlobID(uint32(x.pg.ID), uint32(max(begin-1, 0)), math.MaxUint32, math.MaxUint32)
	for {
		call, cancel := context.WithTimeout(ctx, callTimeout)
		page, more, err := x.cfg.Remote.List(call, node, other, x.pg.ID, after, listPage)
		cancel()
		if err != nil || len(page) == 0 {
			return err
		}
		for _, e := range page {
			switch {
			case e.Blob.PG() != after.PG() || bytes.Compare(e.Blob[:], after[:]) <= 0:
				return store.Errorf(store.KindInternal, "list shards", "blob %s was not asked for", e.Blob)
			case int64(e.Blob.Created()) >= end:
				return nil
			case e.State != disk.Deleted:
				if err := x.check(ctx, disk.ShardID{Blob: e.Blob, Index: x.pg.Encoding.Index(int(x.slot))}); err != nil {
					return err
				}
			}
		}
		if !more {
			return nil
		}
		after = page[len(page)-1].Blob
	}
}

// check marks a shard if it is absent or deleted, its blob is referred to, and it is not owed.
func (x *comparison) check(ctx context.Context, id disk.ShardID) error {
	states, err := x.disk.Has(ctx, []disk.ShardID{id})
	if err != nil || states[0] == disk.Present || states[0] == disk.Bad {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	owner, err := x.cfg.Blobs.Owner(ctx, id.Blob)
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindCorrupt) {
		return nil // deleted meanwhile, or reported as lost by those that have marks of it
	}
	if err != nil {
		return err
	}
	if expected, err := x.cfg.Rows.Expected(ctx, owner, id.Blob, x.slot); err != nil || !expected {
		return err
	}
	if !x.isCurrent(x.pg) {
		return errGroupChanged
	}
	if states[0] == disk.Deleted {
		if err := x.disk.DropTombstone(ctx, id.Blob); err != nil {
			return err
		}
	}
	defer x.cfg.Filler.Mend()
	return x.disk.MarkMissing(id)
}

// isCurrent reports whether the cluster map still has a placement group at the same generation.
func (c *comparer) isCurrent(pg *placement.PG) bool {
	now := c.cfg.Root.View().PG(pg.ID)
	return now != nil && now.Gen == pg.Gen
}
