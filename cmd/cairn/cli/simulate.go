package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/placement/rangeplan"
	"github.com/cairn-storage/cairn/placement/simulator"
	"github.com/cairn-storage/cairn/store"
)

// simulateOptions are the flags of `cairn simulate`.
type simulateOptions struct {
	nodes     int
	zones     int
	disks     int
	rack      int
	svg       string
	diskTB    float64
	fill      float64
	diskSpeed float64
	nodeSpeed float64
	seed      uint64
	objects   float64
}

// simulation is the JSON of `cairn simulate`.
type simulation struct {
	Nodes   int      `json:"nodes"`
	Zones   int      `json:"zones"`
	Disks   int      `json:"disks_per_node"`
	Seed    uint64   `json:"seed"`
	Seconds float64  `json:"took_s"`
	Report  []string `json:"report"`
}

func newSimulateCommand(g *global) *cobra.Command {
	d := simulator.Default()
	o := simulateOptions{}
	c := &cobra.Command{
		Use:   "simulate",
		Short: "Simulate failures and growth of a large cluster",
		Long: `Build the placement of a cluster in memory. Then fail a disk, a node, a rack and a
zone, add nodes, drain one, and carry out every resulting move.

The report shows the balance, the data moved compared with the minimum, the rebuild
time within the bandwidth limits, and the probability that simultaneous failures
lose data. The command fails if a placement rule is violated. No running cluster is
needed.

With --objects, simulate the metadata instead: one bucket grows to that many objects,
and its ranges split and move.`,
		Example: "  cairn simulate --nodes 300\n  cairn simulate --nodes 1000 --disks 12 --svg fill.svg\n  cairn simulate --nodes 2000 --objects 1e12",
		Args:    cobra.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return runSimulate(g, o) },
	}
	f := c.Flags()
	f.IntVar(&o.nodes, "nodes", d.Nodes, "total number of nodes")
	f.IntVar(&o.zones, "zones", d.Zones, "number of zones")
	f.IntVar(&o.disks, "disks", d.Disks, "disks per node")
	f.IntVar(&o.rack, "rack", d.Rack, "nodes per rack")
	f.StringVar(&o.svg, "svg", "", "file for a chart of disk utilization after each event (default none)")
	f.Float64Var(&o.diskTB, "disk-tb", float64(d.DiskBytes)/1e12, "size of a disk in TB")
	f.Float64Var(&o.fill, "utilization", d.Fill, "fraction of the capacity in use")
	f.Float64Var(&o.diskSpeed, "disk-mbps", d.Caps.DiskBytes/1e6, "background bandwidth per disk in MB/s")
	f.Float64Var(&o.nodeSpeed, "node-mbps", d.Caps.NodeBytes/1e6, "background bandwidth per node in MB/s")
	f.Uint64Var(&o.seed, "seed", 1, "seed that selects the components to fail")
	f.Float64Var(&o.objects, "objects", 0, "number of objects whose metadata to simulate (default none)")
	return c
}

// maxSimulated bounds the disks: some minutes and some GiB.
const maxSimulated = 40_000

func (o simulateOptions) config() (simulator.Config, error) {
	cfg := simulator.Default()
	if o.zones < 1 || o.nodes < o.zones || o.rack < 1 || o.disks < 1 || o.nodes > maxSimulated/o.disks {
		return cfg, &store.Error{
			Op: "simulate", Kind: store.KindInvalid, Resource: fmt.Sprintf("%d nodes of %d disks in %d zones", o.nodes, o.disks, o.zones),
			Hint: fmt.Sprintf("every zone and rack needs a node, every node a disk; at most %d disks in all", maxSimulated),
		}
	}
	if o.diskTB <= 0 || o.fill <= 0 || o.fill > 1 || o.diskSpeed <= 0 || o.nodeSpeed <= 0 {
		return cfg, usagef("--disk-tb, --disk-mbps and --node-mbps must be above 0, --utilization above 0 and at most 1")
	}
	cfg.Zones, cfg.Nodes, cfg.Disks, cfg.Rack = o.zones, o.nodes, o.disks, o.rack
	cfg.DiskBytes, cfg.Fill, cfg.Seed = int64(o.diskTB*1e12), o.fill, o.seed
	cfg.Caps = simulator.Caps{DiskBytes: o.diskSpeed * 1e6, NodeBytes: o.nodeSpeed * 1e6}
	return cfg, nil
}

func runSimulate(g *global, o simulateOptions) error {
	if !g.json {
		return o.simulate(g.out)
	}
	began := time.Now()
	var b textBuffer
	if err := o.simulate(&b); err != nil {
		return err
	}
	return writeJSON(g.out, simulation{
		Nodes: o.nodes, Zones: o.zones, Disks: o.disks, Seed: o.seed, Seconds: time.Since(began).Seconds(),
		Report: strings.Split(strings.TrimRight(b.String(), "\n"), "\n"),
	})
}

func (o simulateOptions) simulateMetadata(w io.Writer) error {
	if !(o.objects >= 1 && o.objects <= 2e12) || o.nodes < 1 || o.nodes > 5000 {
		return usagef("--objects must be from 1 to 2e12, and --nodes then from 1 to 5000")
	}
	c := config.Default()
	return simulator.RunMetadata(w, simulator.Metadata{
		Nodes: o.nodes, NodesPerGroup: c.NodesPerMetaGroup, Objects: o.objects,
		Limits: rangeplan.Limits{Bytes: c.RangeBytes(), Writes: float64(c.Ranges.Writes)},
	})
}

// simulate prints the report and writes the picture, unless its path is empty.
func (o simulateOptions) simulate(w io.Writer) error {
	if o.objects != 0 {
		return o.simulateMetadata(w)
	}
	cfg, err := o.config()
	if err != nil {
		return err
	}
	fills, err := simulator.Run(w, cfg)
	if err != nil || o.svg == "" {
		return err
	}
	f, err := os.Create(o.svg)
	if err != nil {
		return fmt.Errorf("write the chart: %w", err)
	}
	return errors.Join(simulator.WriteSVG(f, fills), f.Close())
}
