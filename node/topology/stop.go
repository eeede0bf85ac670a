package topology

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxLag is how many log entries a voter may be behind and still count as caught up.
	maxLag = 2000
	// backlogAge tells a backlog from shards that are merely late, as some always are under load.
	backlogAge = 5 * time.Second
)

// StopCheck says whether a node can stop now without interrupting clients.
type StopCheck struct {
	Node    string   `json:"node"`
	OK      bool     `json:"ok"`
	Reasons []string `json:"reasons"` // why not
}

// OKToStop allows a node to stop if all data and metadata stay readable and writable without it,
// and the rest of the cluster has recovered from the previous stop. With three or more zones, other
// nodes of its own zone may be down. It reserves nothing: two callers can both be told yes.
func OKToStop(f *health.Facts, name string) (*StopCheck, error) {
	i := slices.IndexFunc(f.Nodes, func(n *pb.NodeRow) bool { return n.Name == name })
	if i < 0 {
		return nil, &store.Error{Op: "check node", Kind: store.KindNotFound, Resource: fmt.Sprintf("node %q", name), Hint: "see `cairn node list`"}
	}
	c := &StopCheck{Node: name, Reasons: []string{}}
	if !f.Cluster.GetFormed() { // it serves nobody yet
		c.OK = true
		return c, nil
	}
	node := f.Nodes[i]
	others := othersThatCount(f, node)
	c.checkNodes(f, others)
	c.checkGroups(f, node.Id)
	c.checkBacklog(f, others)
	err := c.checkData(f, node.Id)
	c.OK = len(c.Reasons) == 0
	return c, err
}

func (c *StopCheck) addf(format string, args ...any) {
	if reason := fmt.Sprintf(format, args...); !slices.Contains(c.Reasons, reason) {
		c.Reasons = append(c.Reasons, reason)
	}
}

// othersThatCount returns the nodes that must be in good order for a node to stop.
func othersThatCount(f *health.Facts, node *pb.NodeRow) []*pb.NodeRow {
	zones := map[string]bool{}
	for _, n := range f.Nodes {
		zones[n.Zone] = true
	}
	return slices.DeleteFunc(slices.Clone(f.Nodes), func(n *pb.NodeRow) bool {
		return n.Id == node.Id || len(zones) >= 3 && n.Zone == node.Zone
	})
}

func (c *StopCheck) checkNodes(f *health.Facts, others []*pb.NodeRow) {
	serves := f.Serves(nil)
	for _, n := range others {
		for _, d := range f.Disks {
			id := placement.DiskID(d.Id)
			if d.Node != n.Id || !placement.AdminState(d.Admin).Counted() || f.Slots(id) == 0 {
				continue
			}
			switch report := f.ReportOf(n.Id); {
			case report == nil:
				c.addf("node %s does not respond", n.Name)
			case report.Pace == nil || f.Beats[id] == nil:
				c.addf("node %s is still starting", n.Name)
			case !serves(id):
				c.addf("disk %d of node %s is not in service", d.Id, n.Name)
			}
		}
	}
}

func (c *StopCheck) checkGroups(f *health.Facts, node uint32) {
	for _, g := range f.Groups {
		voters := f.Voters(g)
		replicas := map[uint32]*pb.ReplicaReport{}
		var leader *pb.ReplicaReport
		for _, v := range voters {
			for _, r := range f.ReportOf(v).GetReplicas() {
				if r.Group != g.Id {
					continue
				}
				if replicas[v] = r; r.Leads && r.Term >= leader.GetTerm() {
					leader = r
				}
			}
		}
		current := 0
		for v, r := range replicas {
			if v != node && !r.Muted && r.Halted == "" && r.Applied+maxLag >= leader.GetApplied() {
				current++
			}
		}
		if need := placement.Majority(len(voters)); leader == nil {
			c.addf("group %s has no leader", health.GroupName(g.Id))
		} else if current < need {
			c.addf("group %s needs %d of its %d voters, and would keep %d that are caught up", health.GroupName(g.Id), need, len(voters), current)
		}
	}
}

func (c *StopCheck) checkBacklog(f *health.Facts, others []*pb.NodeRow) {
	for _, n := range f.Nodes {
		for _, r := range f.ReportOf(n.Id).GetReplicas() {
			if r.Owed.GetDebtsByLeft()[0] > 0 {
				c.addf("some blobs have no spare shard until they are backfilled")
			}
			if f.Now.Sub(time.UnixMilli(r.Owed.GetOldestDebtMs())) < backlogAge {
				continue
			}
			for _, d := range f.Disks {
				i := slices.IndexFunc(others, func(o *pb.NodeRow) bool { return o.Id == d.Node })
				if i >= 0 && r.Owed.GetDebtsByDisk()[d.Id] > 0 {
					c.addf("node %s is missing shards that are not backfilled yet", others[i].Name)
				}
			}
		}
	}
}

func (c *StopCheck) checkData(f *health.Facts, node uint32) error {
	topo, err := f.Topology()
	if err != nil {
		return err
	}
	o := &Outage{Writable: true}
	if err := o.addPolicies(f, topo, []uint32{node}); err != nil {
		return err
	}
	for _, p := range o.Parts {
		if !p.Readable {
			c.addf("some data in %s would be unreadable", p.Name)
		}
	}
	if !o.Writable {
		c.addf("too few disks would remain for new data")
	}
	return nil
}
