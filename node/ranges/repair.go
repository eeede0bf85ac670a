package ranges

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Repair makes the directory and the groups agree again after a Raft group has lost committed
// entries. Each range goes to the group that has its newest rows. It changes nothing where they agree.
func (c Cluster) Repair(ctx context.Context) (failed error) {
	if err := c.Root.Sync(ctx); err != nil || c.Root.View().Version() < version.Min {
		return err
	}
	all, err := c.layouts(ctx, 0)
	if err != nil {
		return err
	}
	namespaces := c.Root.View().Reshaped()
	for _, layouts := range all {
		for _, l := range layouts {
			namespaces = append(namespaces, store.NS(l.Ns))
		}
	}
	slices.Sort(namespaces)
	for _, ns := range slices.Compact(namespaces) {
		if err := c.repair(ctx, ns); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", c.Root.View().Describe(ns), err))
		}
	}
	return failed
}

// layouts returns what each group has of a namespace; see [meta.Client.Layouts].
func (c Cluster) layouts(ctx context.Context, ns store.NS) (all map[uint32][]*pb.MetaLayout, err error) {
	all = map[uint32][]*pb.MetaLayout{}
	for _, g := range c.Root.View().Groups() {
		if g.Id == uint32(root.Group) {
			continue
		}
		all[g.Id], err = c.Rows.Layouts(ctx, g.Id, ns)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (c Cluster) repair(ctx context.Context, ns store.NS) error {
	layouts, err := c.layouts(ctx, ns)
	if err != nil {
		return err
	}
	d, err := c.Root.Directory(ctx, ns, 0)
	if err != nil || d.Version == 0 {
		return err
	}
	var groups []uint32
	agree := true
	for g, has := range layouts {
		if len(has) == 0 && !slices.ContainsFunc(d.Ranges, func(r *pb.RangeRow) bool { return root.Concerns(r, g) }) {
			continue
		}
		groups = append(groups, g)
		agree = agree && (len(has) == 0 || has[0].Version <= d.Version)
	}
	for i := 0; agree && i < len(groups); i++ {
		err := c.Rows.Reshape(ctx, ns, groups[i])
		agree = err == nil
		if !agree && !store.Is(err, store.KindConflict) {
			return err
		}
	}
	if agree {
		return nil
	}
	d.Ranges, err = rebuild(d, layouts)
	if err == nil {
		err = c.Root.ReplaceRanges(ctx, d)
	}
	for i := 0; err == nil && i < len(groups); i++ {
		err = c.Rows.ForceReshape(ctx, ns, groups[i])
	}
	return err
}

// claim is a span of which a group has all rows, as they were at a version of the directory.
type claim struct {
	*pb.MetaSpan
	group   uint32
	version uint64
}

// compare orders claims on one key; the greatest has the newest rows. A copy that was never served
// comes last, because its move may have been aborted.
func (a *claim) compare(b *claim) int {
	rank := func(c *claim) uint64 {
		if c.State == pb.MetaSpan_RECEIVED {
			return c.version
		}
		return 1<<63 + c.version
	}
	return cmp.Compare(rank(a), rank(b))
}

// rebuild returns the ranges as the groups have them, at a version above all that anybody knows.
func rebuild(d *pb.RangeDirectory, layouts map[uint32][]*pb.MetaLayout) (ranges []*pb.RangeRow, err error) {
	var claims []*claim
	starts, gen := [][]byte{nil}, d.Version
	for _, g := range slices.Sorted(maps.Keys(layouts)) {
		for _, l := range layouts[g] {
			gen = max(gen, l.Version)
			for _, s := range l.Spans {
				if s.State != pb.MetaSpan_RECEIVING {
					claims = append(claims, &claim{s, g, l.Version})
					starts = append(starts, s.Start, s.End)
				}
			}
		}
	}
	slices.SortFunc(starts, bytes.Compare)
	starts = slices.CompactFunc(starts, bytes.Equal)
	var last *claim
	for _, start := range starts {
		holders := slices.DeleteFunc(slices.Clone(claims), func(c *claim) bool {
			return bytes.Compare(start, c.Start) < 0 || len(c.End) > 0 && bytes.Compare(start, c.End) >= 0
		})
		if len(holders) == 0 {
			return nil, &store.Error{
				Op: "repair ranges", Kind: store.KindCorrupt, Err: fmt.Errorf("no group has the metadata of the keys from %q", start),
				Hint: "those keys stay unavailable and their data is kept; see `cairn restore --help`",
			}
		}
		if best := slices.MaxFunc(holders, (*claim).compare); best != last {
			if last != nil {
				ranges[len(ranges)-1].End = start
			}
			last = best
			ranges = append(ranges, &pb.RangeRow{Ns: d.Ns, Start: start, Group: best.group, Gen: gen + 1, Moved: true})
		}
	}
	return ranges, nil
}
