package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	callTimeout = 10 * time.Second
	// electionTimeout bounds the wait for all groups to have leaders.
	electionTimeout = time.Minute
)

// Request is an operator's order.
type Request struct {
	Lost []string `json:"lost"` // node names
	// AcceptLoss allows a recovery whose plan has losses.
	AcceptLoss bool `json:"accept_loss,omitempty"`
}

// Cluster is the coordinating node's way to the others.
type Cluster struct {
	Fabric fabric.Fabric
	Root   *root.Client
	// RepairRanges makes the directory of ranges agree with the groups, once all have leaders.
	RepairRanges func(context.Context) error
	Killpoint    killpoint.Hook // nil but in tests
}

// run is one plan or recovery.
type run struct {
	Cluster
	lost, survivors []uint32
	reports         []*pb.SurvivorReport // of the last inspection, in the order of survivors
	gen             generation
}

// Plan returns what [Cluster.Recover] would do. It changes nothing.
func (c Cluster) Plan(ctx context.Context, req Request) (*Plan, error) {
	r, err := c.resolve(ctx, req.Lost)
	if err != nil {
		return nil, err
	}
	return r.plan(ctx)
}

// Recover removes the lost nodes and gives every Raft group a majority of survivors. It may be
// interrupted and repeated, on any survivor.
func (c Cluster) Recover(ctx context.Context, req Request) (*Plan, error) {
	r, err := c.resolve(ctx, req.Lost)
	if err != nil {
		return nil, err
	}
	plan, err := r.plan(ctx)
	if err != nil {
		return nil, err
	}
	if len(plan.Losses) > 0 && !req.AcceptLoss {
		return nil, reject("bring back more nodes, or repeat the command with --accept-loss", "data may be lost: %s", strings.Join(plan.Losses, "; "))
	}
	if err := r.carryOut(ctx); err != nil {
		return nil, &store.Error{Op: "recover", Kind: store.KindOf(err), Err: err, Hint: "run the same command again; it continues safely"}
	}
	plan.Done = true
	plan.CollectionHeld = r.Root.View().Cluster().CollectionHeld
	return plan, nil
}

func reject(hint, format string, args ...any) error {
	return &store.Error{Op: "recover", Kind: store.KindConflict, Err: fmt.Errorf(format, args...), Hint: hint}
}

// resolve divides the nodes into the lost and the survivors. A name that only a removed node has
// is accepted, so that a finished recovery can be repeated.
func (c Cluster) resolve(ctx context.Context, lost []string) (*run, error) {
	view, r := c.Root.View(), &run{Cluster: c}
	if len(lost) == 0 {
		return nil, &store.Error{Op: "recover", Kind: store.KindInvalid, Err: errors.New("no node is named as lost"), Hint: "use --lost"}
	}
	if err := c.awaitMap(ctx); err != nil {
		return nil, err
	}
	for _, name := range lost {
		if n := view.NodeNamed(name); n != nil {
			r.lost = append(r.lost, n.Id)
		} else if !slices.ContainsFunc(view.RemovedNodes(), func(n *pb.NodeRow) bool { return n.Name == name }) {
			return nil, &store.Error{Op: "recover", Kind: store.KindNotFound, Resource: fmt.Sprintf("node %q", name), Hint: "`cairn node list` shows the names"}
		}
	}
	r.lost = slices.Compact(slices.Sorted(slices.Values(r.lost)))
	for _, n := range view.Nodes() {
		if !slices.Contains(r.lost, n.Id) {
			r.survivors = append(r.survivors, n.Id)
		}
	}
	if self := uint32(c.Fabric.Self()); slices.Contains(r.lost, self) {
		return nil, r.notLost(self)
	}
	return r, nil
}

// awaitMap gives a node that has just started the time to read its cluster map.
func (c Cluster) awaitMap(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := c.Root.Wait(ctx, func(v *root.View) bool { return v.Cluster().Formed }); err != nil {
		return reject("run the command on another survivor; if none has the map, see `cairn restore --help`", "this node has no cluster map")
	}
	return nil
}

func (r *run) notLost(nodes ...uint32) error {
	return reject("name only nodes that are gone for good; to retire a running node, drain it with `cairn apply --drain`",
		"%s is named as lost but responds", strings.Join(r.names(nodes), ", "))
}

func (r *run) names(nodes []uint32) []string {
	names := []string{}
	for _, id := range nodes {
		names = append(names, r.Root.View().Node(placement.NodeID(id)).GetName())
	}
	return names
}

func (r *run) plan(ctx context.Context) (*Plan, error) {
	groups, err := r.inspect(ctx)
	if err != nil {
		return nil, err
	}
	p := &Plan{Lost: r.names(r.lost), Survivors: r.names(r.survivors), Groups: groups, Losses: []string{}}
	for _, g := range groups {
		switch g.Action {
		case Missing:
			return nil, reject("bring back one of its nodes, or restore a metadata backup; see `cairn restore --help`", "no replica of group %s survives", g.Name)
		case Salvage:
			p.Losses = append(p.Losses, fmt.Sprintf("group %s keeps %d of %d voters, so changes after entry %d of %s's log are lost if there were any",
				g.Name, g.Surviving, g.Voters, g.Index, g.From))
		}
		if g.short > 0 {
			p.Losses = append(p.Losses, fmt.Sprintf("%d of the blobs of group %s were written while a node was down or slow, and keep too few shards", g.short, g.Name))
		}
	}
	r.gen, err = r.planGeneration(groups)
	if err != nil {
		return nil, err
	}
	p.Generation = r.gen.era
	p.Finalizes = p.Generation != 0 && r.Root.View().Version() < version.V4
	p.CollectionHeld = r.Root.View().Cluster().CollectionHeld
	facts := health.Collect(ctx, r.Fabric, r.Root)
	p.Losses = append(p.Losses, facts.LostWithout(r.lost)...)
	r.addJournalLosses(ctx, p, facts)
	return p, nil
}

// inspect judges each group by the reports of all survivors.
func (r *run) inspect(ctx context.Context) (groups []Group, err error) {
	byGroup := map[uint32]replicas{}
	for _, row := range r.Root.View().Groups() {
		byGroup[row.Id] = replicas{}
	}
	r.reports, err = callAll(ctx, r, rpc.RecoveryInspect)
	if err != nil {
		return nil, err
	}
	for i, report := range r.reports {
		if len(report.Responding) > 0 {
			return nil, r.notLost(report.Responding...)
		}
		for _, replica := range report.Replicas {
			if rs := byGroup[replica.Group]; rs != nil {
				rs[r.survivors[i]] = replica
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byGroup)) {
		g := byGroup[id].decide(id)
		g.Name, g.From = health.GroupName(id), r.names([]uint32{g.source})[0]
		groups = append(groups, g)
	}
	return groups, nil
}

// callAll sends the list of lost nodes to every survivor, and fails unless all respond.
func callAll[R any](ctx context.Context, r *run, m *rpc.Method[*pb.LostNodes, R]) ([]R, error) {
	reports := make([]R, len(r.survivors))
	errs := make([]error, len(r.survivors))
	request := &pb.LostNodes{Nodes: r.lost, Era: uint32(r.gen.era), MaxVersion: uint32(version.V4)}
	var calls sync.WaitGroup
	for i, node := range r.survivors {
		calls.Go(func() {
			reports[i], errs[i] = call(ctx, r.Fabric, node, m, request)
		})
	}
	calls.Wait()
	for i, err := range errs {
		if err != nil {
			return nil, &store.Error{
				Op: "recover", Kind: store.KindUnavailable, Resource: "node " + r.names(r.survivors)[i], Err: err,
				Hint: "every node that is not lost must take part: start it, or add it to --lost",
			}
		}
	}
	return reports, nil
}

// call asks a survivor, and waits for at most callTimeout.
func call[Q, R any](ctx context.Context, f fabric.Fabric, node uint32, m *rpc.Method[Q, R], req Q) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return m.Call(ctx, f, placement.NodeID(node), req)
}
