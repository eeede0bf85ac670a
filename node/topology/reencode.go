package topology

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Reencode plans the change to the policies that suit the cluster as it is now; if it has
// them, the plan is that of an empty [Change]. Refusals are of [store.KindConflict].
func Reencode(ctx context.Context, f *health.Facts, disks Lister) (*Plan, error) {
	if err := checkCalm(f); err != nil {
		return nil, err
	}
	topo, err := f.Topology()
	if err != nil {
		return nil, err
	}
	w, err := placement.Widen(topo, f.Policies)
	if err != nil {
		return nil, refusal(err)
	}
	if !w.Changes() {
		return Propose(f, Change{})
	}
	counts := placement.Counts(topo, slices.Concat(f.Policies, w.Added))
	built, err := placement.Build(topo, w.Added, counts, root.NextPG(f.Cluster, f.PGs[len(f.PGs)-1].ID))
	if err != nil {
		return nil, refusal(err)
	}
	e := estimate{f: f, topo: topo, disks: disks, growth: map[placement.DiskID]int64{}}
	goal, recodings, err := e.all(ctx, w, slices.Concat(f.PGs, built), "rebalance with `cairn apply` first, or add disks")
	if err != nil {
		return nil, err
	}
	p, err := propose(f, Change{}, goal)
	if err != nil {
		return nil, err
	}
	p.Reencode = recodings
	p.MinDuration += health.Seconds(goal.Bytes) / health.Seconds(len(f.Nodes)) / fill.Rate
	p.open(w.Added, built)
	return p, nil
}

// open makes new policies and their groups part of the plan.
func (p *Plan) open(policies []placement.Policy, rows []placement.PG) {
	for _, policy := range policies {
		p.NewPolicies = append(p.NewPolicies, policy.Label)
	}
	apply := p.Command.GetApplyPlan()
	apply.Policies, apply.Pgs = root.EncodePlacement(policies, rows)
}

// nameZone opens a one-zone policy in the zone that the change names, unless it is open.
func (p *Plan) nameZone(f *health.Facts, c Change) error {
	if len(c.Drain)+len(c.Cancel) > 0 {
		return store.Errorf(store.KindInvalid, "plan", "--one-zone cannot be combined with other changes: apply those first")
	}
	if err := checkCalm(f); err != nil {
		return err
	}
	topo, err := f.Topology()
	if err != nil {
		return err
	}
	next, err := placement.NameZone(topo, f.Policies, c.OneZone)
	if err != nil {
		return err
	}
	if now, _ := placement.Select(f.Policies, store.ClassOneZone, store.MaxBlob); now.Label == next.Label {
		return nil
	}
	added := []placement.Policy{next}
	rows, err := placement.Build(topo, added, placement.Counts(topo, slices.Concat(f.Policies, added)), root.NextPG(f.Cluster, f.PGs[len(f.PGs)-1].ID))
	if err != nil {
		return refusal(err)
	}
	p.open(added, rows)
	return nil
}

// checkCalm refuses to choose codes for nodes that may not stay: it cannot be undone.
func checkCalm(f *health.Facts) error {
	switch waits := obstacles(f); {
	case !f.Cluster.GetFormed():
		return errNotFormed
	case f.Cluster.CollectionHeld:
		return refuse("run `cairn restore accept` first", "old shards cannot be dropped after a restore")
	case f.Plan != nil && f.Plan.DoneMs == 0:
		return refuse("wait for `cairn plan status --follow`", "plan %d is in progress", f.Plan.Number)
	case len(waits) > 0:
		return refuse("re-encode when `cairn status` is healthy", "%s", waits[0])
	}
	build := f.ReportOf(uint32(f.Asked)).GetBuild()
	for _, n := range f.Nodes {
		if r := f.ReportOf(n.Id); r != nil && r.Build != build {
			return refuse("upgrade all nodes first", "%s runs version %s, not %s", n.Name, r.Build, build)
		}
	}
	return nil
}

// underWay returns the re-encoding that the next plan has to go on with, or nil.
func underWay(plan *pb.PlanRow) *pb.Reencoding {
	if plan.GetDoneMs() != 0 {
		return nil
	}
	return plan.GetReencoding()
}

// canWiden reports whether [Reencode] would change policies.
func canWiden(f *health.Facts) bool {
	topo, err := f.Topology()
	if err != nil {
		return false
	}
	w, err := placement.Widen(topo, f.Policies)
	return err == nil && w.Changes()
}
