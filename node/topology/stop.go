package topology

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// backlogAge tells a backlog from shards that are merely late, as some always are under load.
const backlogAge = 5 * time.Second

// StopCheck says whether a node can stop now without interrupting clients.
type StopCheck client.StopCheck

// OKToStop allows a node to stop if all data and metadata stay readable and writable without it,
// and the rest of the cluster has recovered from the previous stop. With three or more zones, other
// nodes of its own zone may be down. It reserves nothing: two callers can both be told yes.
func OKToStop(f *health.Facts, name string) (*StopCheck, error) {
	node := nodeNamed(f, name)
	if node == nil {
		return nil, &store.Error{Op: "check node", Kind: store.KindNotFound, Resource: fmt.Sprintf("node %q", name), Hint: "see `cairn node list`"}
	}
	c := &StopCheck{Node: name, Reasons: []string{}}
	if !f.Cluster.GetFormed() { // it serves nobody yet
		c.OK = true
		return c, nil
	}
	now, err := f.Outlook(health.Loss{})
	if err != nil {
		return nil, err
	}
	after, err := f.Outlook(health.Loss{Nodes: []uint32{node.Id}})
	if err != nil {
		return nil, err
	}
	others := othersThatCount(f, node)
	c.checkNodes(f, others)
	c.checkGroups(after)
	c.checkBacklog(f, others)
	c.checkData(now, after)
	c.checkVolumes(f, after)
	c.OK = len(c.Reasons) == 0
	return c, nil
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

func (c *StopCheck) checkGroups(after *health.Outlook) {
	for _, g := range after.Metadata.Groups {
		switch all, writing := g.Voters(); {
		case g.Leader == "":
			c.addf("group %s has no leader", g.Name)
		case !g.KeepsWrites():
			c.addf("group %s needs %d of its %d voters, and would keep %d that are caught up and can write", g.Name, placement.Majority(all), all, writing)
		}
	}
	for _, name := range after.UnknownBacklogs() {
		c.addf("group %s has not reported which blobs lack shards", name)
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

func (c *StopCheck) checkVolumes(f *health.Facts, after *health.Outlook) {
	switch m, unflushed := after.Journals(); {
	case f.Volumes.Unknown:
		c.addf("the metadata of the volumes has not been read yet")
	case unflushed && m.Disks < 0:
		c.addf("the newest writes to some volume would have no journal replica left")
	case after.VolumesWait:
		c.addf("too few journal replicas of some volume would remain for another node to take it over")
	case !after.VolumesReadable():
		c.addf("the newest writes to some volume that no node serves might be unreadable")
	}
}

func (c *StopCheck) checkData(now, after *health.Outlook) {
	for _, p := range after.Data.Policies {
		if !p.Readable() {
			c.addf("some data in %s would be unreadable", policyName(p))
		}
	}
	if after.LosesRootKey {
		c.addf("no other node is known to have a root key that wraps stored keys; see `cairn doctor`")
	}
	// If full disks reject writes already, the stop takes nothing from clients.
	if !after.TakesDataGivenRoom() || now.TakesData() && !after.TakesData() {
		c.addf("too few disks would remain for new data")
	}
}
