package simulator

import (
	"fmt"
	"slices"
	"text/tabwriter"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/placement/durability"
)

// draws is how many random instances of an outage are tried.
const draws = 100

// outage is how many zones, further racks and further nodes fail at once.
type outage struct {
	name                string
	zones, racks, nodes int
}

var outages = []outage{
	{name: "1 rack", racks: 1},
	{name: "2 racks", racks: 2},
	{name: "3 racks", racks: 3},
	{name: "1 zone", zones: 1},
	{name: "1 zone and 1 node", zones: 1, nodes: 1},
	{name: "1 zone and 2 nodes", zones: 1, nodes: 2},
	{name: "1 zone and 1 rack", zones: 1, racks: 1},
}

// domains cuts each zone into runs of at most size nodes.
func (c *Cluster) domains(size int) (all [][]placement.NodeID) {
	byZone := make(map[string][]placement.NodeID)
	for _, n := range c.Topology.Nodes() {
		byZone[n.Zone] = append(byZone[n.Zone], n.ID)
	}
	for _, zone := range c.Topology.Zones() {
		all = slices.AppendSeq(all, slices.Chunk(byZone[zone], size))
	}
	return all
}

// draw returns the nodes of one instance of the outage. What has failed is not
// drawn again.
func (r *run) draw(o outage) (failed []placement.NodeID) {
	for _, level := range []struct{ count, size int }{{o.zones, r.cfg.Nodes}, {o.racks, r.cfg.Rack}, {o.nodes, 1}} {
		left := slices.DeleteFunc(r.domains(level.size), func(d []placement.NodeID) bool { return slices.Contains(failed, d[0]) })
		for _, i := range r.rand.Perm(len(left))[:min(level.count, len(left))] {
			failed = append(failed, left[i]...)
		}
	}
	return failed
}

// exposure indexes the normal rows of a policy by node, so that an outage costs
// what it hits to judge, not what the cluster holds.
type exposure struct {
	parity uint8
	rows   int32
	shards map[placement.NodeID][]int32 // the row of each shard on the node
}

func (c *Cluster) exposure(p placement.Policy) exposure {
	e := exposure{parity: p.M, shards: make(map[placement.NodeID][]int32)}
	for i := range c.Rows {
		if pg := &c.Rows[i]; pg.Policy == p.ID && pg.Class == placement.PGNormal {
			for _, d := range pg.Holders {
				n, _ := c.Topology.NodeOf(d)
				e.shards[n.ID] = append(e.shards[n.ID], e.rows)
			}
			e.rows++
		}
	}
	return e
}

// unreadable counts the rows that have too few shards without the nodes.
func (e exposure) unreadable(failed []placement.NodeID) (n int) {
	lost := make([]uint8, e.rows)
	for _, node := range failed {
		for _, row := range e.shards[node] {
			if lost[row]++; lost[row] == e.parity+1 {
				n++
			}
		}
	}
	return n
}

// risk says in how many of the instances a row is lost, and the mean share of the rows.
func (e exposure) risk(instances [][]placement.NodeID) string {
	var losses, rows int
	for _, failed := range instances {
		n := e.unreadable(failed)
		losses += min(n, 1)
		rows += n
	}
	if losses == 0 {
		return "0 %"
	}
	return fmt.Sprintf("%d %% (%.2g)", 100*losses/len(instances), float64(rows)/float64(len(instances))/float64(e.rows))
}

// correlated prints what outages lose before anything is rebuilt.
func (r *run) correlated() error {
	r.printf("\nlost at the same time, %d draws each: probability that data is lost (mean share of the data)\n", draws)
	table := tabwriter.NewWriter(r.w, 0, 0, 2, ' ', 0)
	var exposures []exposure
	for _, p := range r.Policies {
		exposures = append(exposures, r.exposure(p))
		fmt.Fprintf(table, "\t%d: %s", p.ID, p.Code())
	}
	for _, o := range outages {
		instances := make([][]placement.NodeID, draws)
		for i := range instances {
			instances[i] = r.draw(o)
		}
		fmt.Fprintf(table, "\n  %s", o.name)
		for _, e := range exposures {
			fmt.Fprintf(table, "\t%s", e.risk(instances))
		}
	}
	fmt.Fprintln(table)
	return table.Flush()
}

// yearly prints the durability that follows from the simulated times of repair,
// if the cluster can repair a disk and a zone.
func (r *run) yearly() error {
	if r.diskRepair == 0 || r.zoneRepair == 0 {
		return nil
	}
	in := durability.Defaults()
	in.DiskRepair, in.ZoneRepair = r.diskRepair, r.zoneRepair
	r.printf("\nover a year, with the times of repair above and no wait before them\n")
	return in.Print(r.w, r.Topology, r.Policies)
}
