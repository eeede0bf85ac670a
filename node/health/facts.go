package health

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// AskTime is how long a node has to answer with its report.
const AskTime = 2 * time.Second

// Facts are what a status is computed from, as far as they could be had.
type Facts struct {
	Now      time.Time
	Asked    placement.NodeID // the node that collected them
	Epoch    uint64
	Cluster  *pb.ClusterRow
	Nodes    []*pb.NodeRow
	Removed  []*pb.NodeRow // not among Nodes; their disks are among Disks
	Disks    []*pb.DiskRow
	Policies []placement.Policy
	PGs      []placement.PG
	Groups   []*pb.GroupRow
	Plan     *pb.PlanRow    // nil: none was ever applied
	Names    map[string]int // how many buckets, accounts, … there are

	Liveness map[placement.NodeID]NodeLive
	Beats    map[placement.DiskID]*pb.DiskBeat
	LiveAge  time.Duration // how old Liveness and Beats are
	// RootUnheard is set if the root has not answered since the node started. LiveAge is
	// then the time since the start.
	RootUnheard bool

	Offsite client.OffsiteStatus
	Volumes VolumeLosses // not set by Collect: the engine does not know volumes

	Reports map[placement.NodeID]*Report
	Rooms   map[placement.NodeID]*space.Report // of the nodes that answered
}

// NodeLive is the root leader's opinion of a node.
type NodeLive struct {
	State root.Liveness
	Since time.Time // zero: not known
}

// Report is what a node answered, or why it did not.
type Report struct {
	*pb.ReportReply
	Err  error
	Skew time.Duration // its clock minus the cluster time, corrected by half the round trip
	RTT  time.Duration
}

// errBlocked is the error of a report that names the node's stalled disks and little else.
var errBlocked = errors.New("a disk that hangs blocks its report")

func (r *Report) blocked() bool { return r != nil && r.GetBlocked() }

// Collect gathers the facts as seen from the node that c belongs to.
func Collect(ctx context.Context, f fabric.Fabric, c *root.Client) *Facts {
	view, live := c.View(), c.Live()
	epoch, _ := view.Epoch()
	facts := &Facts{
		Now: clustertime.Now(), Asked: f.Self(), Epoch: epoch,
		Cluster: view.Cluster(), Nodes: view.Nodes(), Disks: view.Disks(), Policies: view.Policies(), Groups: view.Groups(),
		Names: countNames(view), Plan: view.Plan(), Removed: view.RemovedNodes(),
		Liveness: map[placement.NodeID]NodeLive{}, Beats: map[placement.DiskID]*pb.DiskBeat{},
	}
	for _, pg := range view.PGs() {
		facts.PGs = append(facts.PGs, *pg)
	}
	facts.Offsite = offsiteOf(view, facts.Now)
	facts.LiveAge = live.Age(time.Now())
	records := map[placement.NodeID]root.NodeRecord{}
	for _, n := range facts.Nodes {
		records[placement.NodeID(n.Id)] = live.LastKnown(placement.NodeID(n.Id))
	}
	for _, d := range facts.Disks {
		if b := records[placement.NodeID(d.Node)].Disk(placement.DiskID(d.Id)); b != nil {
			facts.Beats[placement.DiskID(d.Id)] = b
		}
	}
	facts.Reports = ask(ctx, f, facts.Nodes)
	for id, r := range records {
		hasRun := slices.ContainsFunc(facts.Disks, func(d *pb.DiskRow) bool { return placement.NodeID(d.Node) == id })
		if !r.Heard && (facts.answers(id) || !hasRun) {
			r.State = root.Unknown // it may have joined a moment ago
		}
		facts.Liveness[id] = NodeLive{State: r.State, Since: r.Since}
	}
	facts.Rooms = space.Ask(ctx, f, facts.answering())
	own := facts.Reports[facts.Asked]
	if own == nil { // the node does not have the map yet
		own = askOne(ctx, f, facts.Asked)
		facts.Reports[facts.Asked] = own
	}
	facts.relateTo(own)
	return facts
}

// neverHeard is an age that only the zero time has.
const neverHeard = time.Duration(math.MaxInt64)

// relateTo expresses skews in the cluster time of the asking node, whose report own is, and
// counts the silence of a root that it has never heard from its start.
func (f *Facts) relateTo(own *Report) {
	if f.LiveAge == neverHeard {
		f.RootUnheard, f.LiveAge = true, 0
		if own.Err == nil {
			f.LiveAge = max(time.Since(time.UnixMilli(own.StartedMs)), 0)
		}
	}
	if own.Err != nil {
		return
	}
	base, rtt := own.Skew, own.RTT
	offset := time.UnixMilli(own.ClockMs).Sub(time.UnixMilli(own.ClusterMs))
	for _, r := range f.Reports {
		if r.Err == nil {
			r.Skew = addDurations(addDurations(r.Skew, -base), offset)
			r.RTT += rtt
		}
	}
}

// addDurations adds without overflowing, as a clock can be wrong by centuries.
func addDurations(a, b time.Duration) time.Duration {
	var zero time.Time
	return zero.Add(a).Add(b).Sub(zero)
}

// liveStale reports whether Liveness and Beats are too old to say anything about now.
func (f *Facts) liveStale() bool { return f.RootUnheard || f.LiveAge > staleAfter }

// ask calls all nodes at once.
func ask(ctx context.Context, f fabric.Fabric, nodes []*pb.NodeRow) map[placement.NodeID]*Report {
	ctx, cancel := context.WithTimeout(ctx, AskTime)
	defer cancel()
	reports := parallel.Map(len(nodes), nodes, func(n *pb.NodeRow) *Report { return askOne(ctx, f, placement.NodeID(n.Id)) })
	out := map[placement.NodeID]*Report{}
	for i, n := range nodes {
		out[placement.NodeID(n.Id)] = reports[i]
	}
	return out
}

func askOne(ctx context.Context, f fabric.Fabric, id placement.NodeID) *Report {
	sent := time.Now()
	r, err := rpc.HealthReport.Call(ctx, f, id, nil)
	if err != nil {
		return &Report{Err: err}
	}
	rtt := time.Since(sent)
	if r.Blocked {
		return &Report{ReportReply: r, Err: errBlocked}
	}
	skew := time.UnixMilli(r.ClockMs).Sub(sent.Add(rtt / 2))
	return &Report{ReportReply: r, Skew: skew, RTT: rtt}
}

// ReportOf returns what a node answered, nil if it did not.
func (f *Facts) ReportOf(node uint32) *pb.ReportReply {
	if !f.answers(placement.NodeID(node)) {
		return nil
	}
	return f.Reports[placement.NodeID(node)].ReportReply
}

// Slots returns how many placement groups name a disk.
func (f *Facts) Slots(d placement.DiskID) (n int) {
	for i := range f.PGs {
		if f.PGs[i].Has(d) {
			n++
		}
	}
	return n
}

// drained reports whether a disk is to hold no shards, and holds none.
func (f *Facts) drained(n Node, d Disk) bool {
	id := placement.DiskID(d.ID)
	return root.Leaves(f.Plan, placement.NodeID(n.ID), id) && f.Slots(id) == 0
}

// DrainedNode is the same of a whole node: that it is away is no news.
func (f *Facts) DrainedNode(n Node) bool {
	return slices.Contains(f.Plan.GetNodes(), n.ID) && !slices.ContainsFunc(n.Disks, func(d Disk) bool { return !f.drained(n, d) })
}
