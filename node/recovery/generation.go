package recovery

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// generation is what a recovery does about lost entries. The zero value does nothing.
type generation struct {
	era      store.Era
	salvaged []uint32 // the groups that may have lost entries
	// everywhere also renumbers the metadata groups that lost nothing, and is set if any other may
	// have. The ranges of a filesystem share its sessions, and the source of a move may get back a
	// range that the target has served in its lost entries.
	everywhere bool
}

// planGeneration goes by the reports of the last inspection.
func (r *run) planGeneration(groups []Group) (gen generation, err error) {
	for _, g := range groups {
		if g.salvaged() {
			gen.salvaged = append(gen.salvaged, g.id)
			gen.everywhere = gen.everywhere || !g.isRoot()
		}
	}
	var latest uint32
	for _, report := range r.reports {
		latest = max(latest, report.Era)
	}
	// Survivors that have recorded a generation take Raft calls of no other, so one must be committed.
	if len(gen.salvaged) == 0 && latest <= r.Root.View().Cluster().Era {
		return gen, nil
	}
	if err := r.checkMembers(); err != nil {
		return gen, err
	}
	if latest >= math.MaxUint8 {
		return gen, reject("bring back more nodes", "the cluster has used all its %d generations", latest)
	}
	gen.era = store.Era(latest + 1)
	return gen, nil
}

// checkMembers rejects a coordinator that would leave out nodes or groups of which a survivor knows.
func (r *run) checkMembers() error {
	view := r.Root.View()
	unknownNode := func(id uint32) bool { return view.Node(placement.NodeID(id)) == nil }
	unknownGroup := func(id uint32) bool { return len(view.GroupNodes(id)) == 0 }
	node, report := r.newestMap()
	if slices.ContainsFunc(report.Nodes, unknownNode) || slices.ContainsFunc(report.Groups, unknownGroup) {
		name := r.names([]uint32{node})[0]
		return reject("run the command against "+name, "%s knows nodes or Raft groups that were added after this node last heard the root group", name)
	}
	return nil
}

// newestMap returns the survivor whose view has come furthest.
func (r *run) newestMap() (node uint32, report *pb.SurvivorReport) {
	report = slices.MaxFunc(r.reports, func(a, b *pb.SurvivorReport) int { return cmp.Compare(a.Epoch, b.Epoch) })
	return r.survivors[slices.Index(r.reports, report)], report
}

// command returns what begins the generation in a group, or nil if the group needs nothing.
func (r *run) command(ctx context.Context, g Group) ([]byte, error) {
	switch {
	case r.gen.era == 0:
		return nil, nil
	case g.isRoot() && g.salvaged():
		if err := r.applyLog(ctx, g); err != nil {
			return nil, err
		}
		newest, _ := r.newestMap()
		newer, err := call(ctx, r.Fabric, newest, rpc.RecoveryChanges, &pb.RootReplica{Node: g.source})
		if err != nil {
			return nil, err
		}
		withKeys, err := call(ctx, r.Fabric, g.source, rpc.RecoveryAddKeys, newer)
		if err != nil {
			return nil, err
		}
		return root.GenerationCommand(r.gen.era, withKeys), nil
	case g.isRoot():
		return root.GenerationCommand(r.gen.era, nil), nil
	case r.gen.everywhere:
		return meta.GenerationCommand(r.gen.era)
	}
	return nil, nil
}

// applyLog has the chosen replica of the root group apply its whole log, so that its rows are those
// that the generation's command will meet. It fails if they have a node that the plan left out.
func (r *run) applyLog(ctx context.Context, g Group) error {
	if _, err := call(ctx, r.Fabric, g.source, rpc.RecoveryApplyLog, g.force); err != nil {
		return err
	}
	applied, err := r.Root.ViewAt(ctx, placement.NodeID(g.source))
	if err != nil {
		return err
	}
	for _, n := range applied.Nodes() {
		planned := slices.Contains(r.lost, n.Id) || slices.Contains(r.survivors, n.Id)
		if !planned && !r.Root.View().Node(placement.NodeID(n.Id)).GetRemoved() {
			return store.Errorf(store.KindPrecondition, "apply the surviving log", "it has node %s, of which the plan did not know", n.Name)
		}
	}
	return nil
}
