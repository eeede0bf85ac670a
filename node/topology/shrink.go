package topology

import (
	"context"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// The reasons of the refusals that narrower codes or fewer voters can overcome.
const (
	reasonBelowSafety = "below-safety"
	reasonTooFewDisks = "too-few-disks"
)

// ProposeOrShrink is [Propose], but also plans a drain that the present codes or voters do not
// allow. The policies that no longer fit are then re-encoded, and the plan may need consent: call
// [Plan.CheckConsent] before applying it.
func ProposeOrShrink(ctx context.Context, f *health.Facts, c Change, disks Lister) (*Plan, error) {
	p, err := Propose(f, c)
	if reason := store.ReasonOf(err); c.OneZone != "" || reason != reasonBelowSafety && reason != reasonTooFewDisks {
		return p, err
	}
	row, err := c.row(f)
	if err != nil {
		return nil, err
	}
	staying, err := stayingDisks(f, row)
	if err != nil {
		return nil, err
	}
	w, err := placement.Narrow(staying, f.Policies, f.PGs)
	if err != nil {
		return nil, refuse("keep at least one disk that is not for the archive, or add one first", "no disk would be left for the data")
	}
	if len(w.Successors) == 0 {
		p, err = propose(f, c, underWay(f.Plan))
	} else {
		p, err = narrow(ctx, f, c, row, estimate{f: f, topo: staying, disks: disks, growth: map[placement.DiskID]int64{}}, w)
	}
	if err != nil {
		return nil, err
	}
	p.compareData(staying, f.Policies, f.PGs, w.Successors)
	p.NeedsConsent = len(p.Losses) > 0
	return p, nil
}

// stayingDisks returns the topology in which only the disks that a plan keeps are in.
func stayingDisks(f *health.Facts, row *pb.PlanRow) (*placement.Topology, error) {
	topo, err := f.Topology()
	if err != nil {
		return nil, err
	}
	return root.Wanted(row, topo)
}

// narrow plans a change that replaces policies. e.topo has the disks that stay.
func narrow(ctx context.Context, f *health.Facts, c Change, row *pb.PlanRow, e estimate, w *placement.Widening) (*Plan, error) {
	if err := checkNarrowing(f, row, e.topo); err != nil {
		return nil, err
	}
	w = withUnderWay(f, w)
	open := slices.DeleteFunc(slices.Concat(f.Policies, w.Added), func(p placement.Policy) bool {
		_, replaced := w.Successors[p.ID]
		return replaced
	})
	counts := placement.Counts(e.topo, open)
	first := root.NextPG(f.Cluster, f.PGs[len(f.PGs)-1].ID)
	built, err := placement.Build(e.topo, w.Added, counts, first)
	if err != nil {
		return nil, refusal(err)
	}
	// The groups of a policy that stays end up about where new ones would be built.
	kept := open[:len(open)-len(w.Added)]
	moved, err := placement.Build(e.topo, kept, counts, first)
	if err != nil {
		return nil, refusal(err)
	}
	for _, p := range kept {
		if _, err := e.policy(ctx, p, p, placement.CopysetsOf(e.topo, p, moved)); err != nil {
			return nil, err
		}
	}
	goal, recodings, err := e.all(ctx, w, slices.Concat(built, moved), "delete data, drain fewer disks, or add disks first")
	if err != nil {
		return nil, err
	}
	p, err := propose(f, c, goal)
	if err != nil {
		return nil, err
	}
	p.Reencode = recodings
	p.MinDuration += health.Seconds(goal.Bytes) / health.Seconds(max(len(f.Nodes)-len(row.Nodes), 1)) / fill.Rate
	p.open(w.Added, built)
	return p, nil
}

// withUnderWay adds the policies that an unfinished plan is replacing. Those whose successors are
// replaced in turn go straight to the new ones.
func withUnderWay(f *health.Facts, w *placement.Widening) *placement.Widening {
	all := &placement.Widening{Added: w.Added, Successors: maps.Clone(w.Successors)}
	for _, next := range f.Policies {
		final, replaced := w.Successors[next.ID]
		if !replaced {
			final = next
		}
		for old, successor := range underWay(f.Plan).GetSuccessors() {
			if placement.PolicyID(successor) == next.ID {
				all.Successors[placement.PolicyID(old)] = final
			}
		}
	}
	return all
}

// checkNarrowing refuses to choose codes while it is unclear which disks stay. The disks that leave
// may be dead: a group with data that only they have waits for them, and holds up no other.
func checkNarrowing(f *health.Facts, row *pb.PlanRow, staying *placement.Topology) error {
	// A cluster that takes no data needs the new codes at once. Its groups are re-encoded later.
	if now, err := f.Outlook(health.Loss{}); f.Cluster.CollectionHeld && (err != nil || !now.OutlivedItsCodes()) {
		return refuse("run `cairn restore accept` first", "the drain needs a narrower erasure code, and old shards cannot be dropped after a restore")
	}
	for _, d := range staying.Disks() {
		node, beat := nodeByID(f, uint32(d.Node)), f.Beats[d.ID]
		if node == nil || root.Leaves(row, d.Node, d.ID) || !d.Admin.Counted() && f.Slots(d.ID) == 0 {
			continue
		}
		if !d.Admin.Counted() || beat == nil || beat.Hung || f.Liveness[d.Node].State != root.Up || data.Health(beat.Health) >= data.Failed {
			return refuse("bring it back or replace it; to go on without it, name it in --drain",
				"the erasure codes do not fit the disks that would remain, and disk %d of %s is not working", d.ID, node.Name)
		}
	}
	return nil
}
