package recovery

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// pingTimeout is how long a node that is said to be lost has to respond.
const pingTimeout = 2 * time.Second

// Survivor is a node's part in a recovery.
type Survivor struct {
	Fabric    fabric.Fabric
	Root      *root.Client
	SavedKeys *root.SavedKeys
	// Groups returns the node's replicas.
	Groups func() []*raftgroup.Group
	// GiveUp durably ends all calls to and from the nodes, and records a generation unless it is 0.
	GiveUp func([]placement.NodeID, store.Era) error
	// Era returns the latest generation that the node has recorded.
	Era func() (store.Era, error)
	// Machines tell which journal segments the rows need, and Journals reads those.
	Machines []store.Machine
	Journals store.Journals
}

// Serve registers the survivor's methods.
func (s Survivor) Serve() {
	rpc.RecoveryInspect.Handle(s.Fabric, s.inspect)
	rpc.RecoveryFence.Handle(s.Fabric, s.fence)
	rpc.RecoveryForce.Handle(s.Fabric, s.force)
	rpc.RecoveryPropose.Handle(s.Fabric, s.propose)
	rpc.RecoveryChanges.Handle(s.Fabric, s.changes)
	rpc.RecoveryReload.Handle(s.Fabric, s.reload)
	rpc.RecoveryApplyLog.Handle(s.Fabric, s.applyLog)
	rpc.RecoveryAddKeys.Handle(s.Fabric, s.addKeys)
	rpc.RecoveryJournals.Handle(s.Fabric, s.serveJournals)
}

func (s Survivor) inspect(ctx context.Context, _ fabric.Peer, lost *pb.LostNodes) (*pb.SurvivorReport, error) {
	report, err := s.describeMap()
	if err != nil {
		return nil, err
	}
	report.Responding = s.responding(ctx, lost.Nodes)
	probing, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, g := range s.Groups() {
		if g.Stats().Muted {
			continue // it lost entries, so it counts as lost itself
		}
		standing, err := g.Standing()
		if err != nil {
			return nil, err
		}
		self := g.Self()
		r := &pb.SurvivingReplica{
			Group: uint32(g.ID()), Incarnation: self.Incarnation[:], Changing: g.ChangingVoters(), Leads: g.IsLeader(),
			Term: standing.Term, LastIndex: standing.LastIndex, LastTerm: standing.LastTerm,
		}
		r.ShortBlobs, err = s.shortBlobs(probing, g, lost.Nodes)
		if err != nil {
			return nil, err
		}
		for _, m := range g.Members() {
			if m.Voter {
				r.Voters = append(r.Voters, &pb.SurvivingVoter{Node: uint32(m.Node), Incarnation: m.Incarnation[:]})
			}
		}
		if standing.LastIndex > 0 {
			report.Replicas = append(report.Replicas, r)
		}
	}
	return report, nil
}

// describeMap returns a report of how far the node and its view have come.
func (s Survivor) describeMap() (*pb.SurvivorReport, error) {
	era, err := s.Era()
	if err != nil {
		return nil, err
	}
	view := s.Root.View()
	report := &pb.SurvivorReport{MaxVersion: uint32(version.V4), Era: max(uint32(era), view.Cluster().Era)}
	report.Epoch, _ = view.Epoch()
	for _, n := range view.Nodes() {
		report.Nodes = append(report.Nodes, n.Id)
	}
	for _, g := range view.Groups() {
		report.Groups = append(report.Groups, g.Id)
	}
	return report, nil
}

func (s Survivor) responding(ctx context.Context, nodes []uint32) []uint32 {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	alive := parallel.Map(len(nodes), nodes, func(id uint32) uint32 {
		if _, err := rpc.RootPing.Call(ctx, s.Fabric, placement.NodeID(id), nil); err != nil {
			return 0
		}
		return id
	})
	return root.Without(alive, []uint32{0})
}

func (s Survivor) fence(_ context.Context, _ fabric.Peer, lost *pb.LostNodes) (*pb.Empty, error) {
	return nil, s.GiveUp(nodeIDs(lost.Nodes), store.Era(lost.Era))
}

func (s Survivor) group(id uint32) (*raftgroup.Group, error) {
	groups := s.Groups()
	i := slices.IndexFunc(groups, func(g *raftgroup.Group) bool { return uint32(g.ID()) == id })
	if i < 0 {
		return nil, store.Errorf(store.KindConflict, "recover", "group %d no longer runs on this node", id)
	}
	return groups[i], nil
}

func (s Survivor) force(ctx context.Context, _ fabric.Peer, r *pb.ForceRequest) (*pb.Empty, error) {
	g, err := s.group(r.Group)
	if err != nil {
		return nil, err
	}
	return nil, g.Force(ctx, raftgroup.Standing{LastIndex: r.LastIndex, LastTerm: r.LastTerm}, r.Term, nodeIDs(r.Voters), r.Command)
}

func (s Survivor) applyLog(ctx context.Context, _ fabric.Peer, r *pb.ForceRequest) (*pb.Empty, error) {
	g, err := s.group(r.Group)
	if err != nil {
		return nil, err
	}
	return nil, g.ApplyLog(ctx, raftgroup.Standing{LastIndex: r.LastIndex, LastTerm: r.LastTerm})
}

func (s Survivor) propose(ctx context.Context, _ fabric.Peer, c *pb.GroupCommand) (*pb.Empty, error) {
	g, err := s.group(c.Group)
	if err != nil {
		return nil, err
	}
	_, err = g.Propose(ctx, raftgroup.Command{Data: c.Command, Freeing: true})
	return nil, err
}

func (s Survivor) changes(ctx context.Context, _ fabric.Peer, r *pb.RootReplica) (*pb.MapChanges, error) {
	return s.Root.ChangesSince(ctx, placement.NodeID(r.Node))
}

func (s Survivor) addKeys(ctx context.Context, _ fabric.Peer, newer *pb.MapChanges) (*pb.MapChanges, error) {
	return s.SavedKeys.AddTo(ctx, newer)
}

func (s Survivor) reload(ctx context.Context, _ fabric.Peer, r *pb.RootReplica) (*pb.Empty, error) {
	return nil, s.Root.Reload(ctx, placement.NodeID(r.Node))
}

func nodeIDs(nodes []uint32) (ids []placement.NodeID) {
	for _, n := range nodes {
		ids = append(ids, placement.NodeID(n))
	}
	return ids
}
