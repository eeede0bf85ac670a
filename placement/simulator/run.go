package simulator

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Config describes a simulated cluster.
type Config struct {
	Zones, Nodes, Disks int     // zones, nodes in all, disks a node
	Rack                int     // nodes a rack
	DiskBytes           int64   // capacity of a disk
	Fill                float64 // share of the capacity in use
	Caps                Caps
	Seed                uint64 // picks which disks and nodes the events hit
}

// Default is a cluster of 102 nodes and 1,224 disks of 20 TB, 80 % full, where
// background work may use 40 MB/s of a disk and 600 MB/s of a node.
func Default() Config {
	return Config{
		Zones: 3, Nodes: 102, Disks: 12, Rack: 10, DiskBytes: 20e12, Fill: 0.8,
		Caps: Caps{DiskBytes: 40e6, NodeBytes: 600e6}, Seed: 1,
	}
}

// topology builds the cluster's nodes and disks, numbered from 1 and zone by
// zone. Zones differ by at most one node.
func (cfg Config) topology() (*placement.Topology, error) {
	var nodes []placement.Node
	var disks []placement.Disk
	for z := range cfg.Zones {
		for range (cfg.Nodes + cfg.Zones - 1 - z) / cfg.Zones {
			node := placement.NodeID(len(nodes) + 1)
			nodes = append(nodes, placement.Node{ID: node, Name: fmt.Sprintf("n%d", node), Zone: fmt.Sprintf("z%02d", z+1)})
			for range cfg.Disks {
				disks = append(disks, placement.Disk{ID: placement.DiskID(len(disks) + 1), Node: node, Capacity: cfg.DiskBytes})
			}
		}
	}
	return placement.NewTopology(nodes, disks)
}

// Run builds the cluster, plays one event of each kind, each on the cluster as it
// was built, and prints the report as it goes. It returns how full the disks were
// after each event, and fails at the first broken rule, naming it.
func Run(w io.Writer, cfg Config) ([]Fill, error) {
	t, err := cfg.topology()
	if err != nil {
		return nil, err
	}
	started := time.Now()
	built, err := NewCluster(t, nil)
	if err != nil {
		return nil, err
	}
	r := &run{Cluster: built, w: w, cfg: cfg, rand: rand.New(rand.NewPCG(cfg.Seed, 0))}
	r.header(time.Since(started))
	for _, event := range []func() error{
		r.loseDisk, r.loseNode, r.loseRack, r.zoneAway, r.loseZone, r.addNodes, r.drainNode, r.reweightNode, r.correlated, r.yearly,
	} {
		r.Cluster = built.clone()
		if err := event(); err != nil {
			return nil, fmt.Errorf("seed %d: %w", cfg.Seed, err)
		}
	}
	return r.fills, nil
}

// run is one simulation and its report.
type run struct {
	*Cluster
	w    io.Writer
	cfg  Config
	rand *rand.Rand

	fills                  []Fill
	diskRepair, zoneRepair time.Duration // as simulated; 0 if not all could be rebuilt
}

// slotBytes spreads the bytes in use over the slots of the standard code; the
// other rows are taken to be empty.
func (r *run) slotBytes() func(*placement.PG) float64 {
	std := r.Policies[0]
	rows := 0
	for i := range r.Rows {
		if r.Rows[i].Policy == std.ID && r.Rows[i].Class == placement.PGNormal {
			rows++
		}
	}
	raw := float64(r.cfg.DiskBytes) * r.cfg.Fill * float64(r.cfg.Nodes*r.cfg.Disks)
	slot := raw / float64(rows*std.N())
	return func(pg *placement.PG) float64 {
		if pg.Policy != std.ID || pg.Class != placement.PGNormal {
			return 0
		}
		return slot
	}
}

func (r *run) anyNode() placement.NodeID {
	nodes := r.Topology.Nodes()
	return nodes[r.rand.IntN(len(nodes))].ID
}

func (r *run) loseDisk() (err error) {
	id := placement.DiskID(1 + r.rand.IntN(len(r.Topology.Disks())))
	r.diskRepair, err = r.loseAndRepair(fmt.Sprintf("lose disk %d", id), func(d placement.Disk) bool { return d.ID == id })
	return err
}

func (r *run) loseNode() error {
	id := r.anyNode()
	if _, err := r.loseAndRepair(fmt.Sprintf("lose node %d", id), on(id)); err != nil {
		return err
	}
	t, err := r.restored()
	if err != nil {
		return err
	}
	if err := r.rebalance(fmt.Sprintf("give node %d new disks", id), t); err != nil {
		return err
	}
	return r.CheckSpread()
}

func (r *run) loseRack() error {
	racks := r.domains(r.cfg.Rack)
	rack := racks[r.rand.IntN(len(racks))]
	_, err := r.loseAndRepair(fmt.Sprintf("lose the rack of nodes %d to %d", rack[0], rack[len(rack)-1]), on(rack...))
	return err
}

// on selects the disks of nodes.
func on(nodes ...placement.NodeID) func(placement.Disk) bool {
	return func(d placement.Disk) bool { return slices.Contains(nodes, d.Node) }
}

// loseAndRepair returns how long it takes until every slot has a disk again, 0
// if that does not come about.
func (r *run) loseAndRepair(what string, f func(placement.Disk) bool) (time.Duration, error) {
	r.printf("\n%s\n", what)
	if r.fatal(f) {
		r.printf("  loses data: this cluster does not survive it\n")
		return 0, nil
	}
	if err := r.Lose(f); err != nil {
		return 0, err
	}
	r.left(r.Topology.Counted)
	r.writeOff()
	moves, err := r.Repair()
	if err != nil {
		return 0, err
	}
	took, exact := r.RebuildTime(moves, r.slotBytes(), r.cfg.Caps)
	lost := r.lost()
	r.printf("  %d slots rebuilt in %s; %d wait for a disk that may take them\n", len(moves), duration(took, exact), lost)
	r.balance(what)
	if lost > 0 {
		return 0, nil
	}
	return took, nil
}

// loseZone rebuilds a zone on new disks in the places of the old: the other zones
// of a well filled cluster have no room for it.
func (r *run) loseZone() error {
	zones := r.domains(r.cfg.Nodes)
	i := r.rand.IntN(len(zones))
	r.printf("\nlose zone %s for good\n", r.Topology.Zones()[i])
	if r.fatal(on(zones[i]...)) {
		r.printf("  loses data: this cluster does not survive it\n")
		return nil
	}
	if err := r.Lose(on(zones[i]...)); err != nil {
		return err
	}
	var moves []placement.Move
	bytes := r.slotBytes()
	for i := range r.Rows {
		pg := &r.Rows[i]
		for slot, d := range pg.Holders {
			if bytes(pg) > 0 && !r.Topology.Counted(d) {
				moves = append(moves, placement.Move{PG: pg.ID, Slot: slot, To: d})
			}
		}
	}
	took, exact := r.RebuildTime(moves, bytes, r.cfg.Caps)
	r.zoneRepair = took
	r.printf("  %d slots rebuilt in %s from when new nodes stand in its place\n", len(moves), duration(took, exact))
	return nil
}

// fatal reports whether losing the disks makes a row of the standard class
// unreadable. The other classes promise less.
func (r *run) fatal(f func(placement.Disk) bool) bool {
	lost := make([]bool, 1+len(r.Topology.Disks()))
	for _, d := range r.Topology.Disks() {
		lost[d.ID] = f(d)
	}
	for _, h := range placement.Margins(r.Topology, r.Policies, r.Rows, func(d placement.DiskID) bool { return !lost[d] }, nil) {
		if h.Unreadable > 0 && r.policy[h.Policy].Class == store.ClassStandard {
			return true
		}
	}
	return false
}

// zoneAway cuts a zone off for a while: nothing moves, writes go to fallback
// rows.
func (r *run) zoneAway() error {
	zone := r.Topology.Zones()[r.rand.IntN(r.cfg.Zones)]
	live := func(d placement.DiskID) bool {
		n, ok := r.Topology.NodeOf(d)
		return ok && n.Zone != zone && r.Topology.Counted(d)
	}
	r.printf("\nzone %s away\n", zone)
	r.left(live)
	normal, fallback := r.Writable(live)
	r.printf("  writable with all shards: %d normal rows, %d fallback rows\n", normal, fallback)
	// Without the largest of unlike zones too few disks may be left for a whole row.
	if r.cfg.Zones >= 3 && r.cfg.Nodes%r.cfg.Zones == 0 && r.Policies[0].Fallback != placement.LevelNone && fallback == 0 {
		return fmt.Errorf("zone %s is away and no fallback row is writable", zone)
	}
	return nil
}

func (r *run) addNodes() error {
	n := max(1, r.cfg.Nodes/10)
	t, err := r.grown(n)
	if err != nil {
		return err
	}
	return r.rebalance(fmt.Sprintf("add %d nodes", n), t)
}

func (r *run) drainNode() error {
	id := r.anyNode()
	t, err := r.setDisks(on(id), placement.DiskDraining)
	if err != nil {
		return err
	}
	return r.rebalance(fmt.Sprintf("drain node %d", id), t)
}

func (r *run) reweightNode() error {
	id := r.anyNode()
	t, err := r.Topology.Edit(func(n *placement.Node, d *placement.Disk) {
		if n.ID == id {
			n.Weight = 50
		}
	})
	if err != nil {
		return err
	}
	return r.rebalance(fmt.Sprintf("reweight node %d to 50 %%", id), t)
}

// rebalance forces the plan, since a small cluster cannot spare a node.
func (r *run) rebalance(what string, t *placement.Topology) error {
	f, err := placement.WhatIf(r.Topology, t, r.Policies, r.Rows, placement.Options{})
	if err != nil {
		return err
	}
	r.printf("\n%s\n", what)
	if f.Refused != nil {
		r.printf("  would be refused: %v\n", f.Refused)
	}
	if f.Plan == nil {
		return nil
	}
	plan := f.Plan
	if err := r.execute(t, plan); err != nil {
		return err
	}
	r.printf("  %d slots moved, %d at least needed: %.3f of ideal; %.1f %% of all\n",
		len(plan.Moves), plan.Ideal, plan.Excess(), 100*float64(len(plan.Moves))/float64(r.slots()))
	r.balance(what)
	return nil
}
