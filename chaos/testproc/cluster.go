package testproc

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
)

// Options shape a cluster.
type Options struct {
	// Binary is what [Build] made, Dir an empty directory for everything.
	Binary, Dir string
	// Previous, if set, is what the first nodes run until [Cluster.Install].
	Previous *Previous
	// Zones and Nodes (per zone): 3 zones of 2 nodes if zero.
	Zones, Nodes int
	// HTTPS are the names of the nodes whose gateway speaks https.
	HTTPS []string
	// Settings are lines for the configuration of every node.
	Settings []string
	// Power makes a machine of every node, for [Cluster.LosePower]. It needs root.
	Power bool
	// Network gives every node and mount a network namespace in place of loopback, for [Node.Cut].
	// The caller's own becomes their router, so it must not be the host's.
	Network bool
	// TunedTCP gives those namespaces the TCP settings that the manual recommends, whatever the host has.
	TunedTCP bool
	// JumboFrames gives those namespaces an MTU of 9000 bytes; see [Node.DropLargePackets].
	JumboFrames bool
	// Clock lets [Cluster.SetClockAhead] and [Node.SetClockAhead] move the clocks of the nodes.
	Clock bool
}

// Cluster is a cluster of processes. Its nodes are named by zone and number: a1
// a2 b1 b2 c1 c2.
type Cluster struct {
	opts  Options
	nodes []*Node

	stacksSaved sync.Once

	mu    sync.Mutex
	links map[string]link // by the directory of a node or mount
	keys  Keys
}

// startTime is what a cluster gets to form on a machine that is busy.
const startTime = 60 * time.Second

// portsPerNode: for other nodes, S3, the admin API, volumes, mounts and NFS.
const portsPerNode = 6

const certFile, keyFile = "s3.crt", "s3.key"

// Start founds a cluster, lets all nodes join side by side, and waits until each
// serves S3. On an error nothing runs any more; the logs stay in Options.Dir.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	if o.Zones == 0 {
		o.Zones, o.Nodes = 3, 2
	}
	c := &Cluster{opts: o, links: map[string]link{}}
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	err := c.prepare()
	if err == nil {
		err = c.form(ctx)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// prepare chooses addresses and writes the configurations.
func (c *Cluster) prepare() error {
	ports, err := freePorts(portsPerNode * c.opts.Zones * c.opts.Nodes)
	if err != nil {
		return err
	}
	if err := WriteCertificate(filepath.Join(c.opts.Dir, certFile), filepath.Join(c.opts.Dir, keyFile)); err != nil {
		return err
	}
	for z := range c.opts.Zones {
		for i := range c.opts.Nodes {
			zone := string(rune('a' + z))
			n := &Node{Name: fmt.Sprintf("%s%d", zone, i+1), Zone: zone, bin: c.opts.Binary, previous: c.opts.Previous}
			if err := c.configure(n, ports[portsPerNode*len(c.nodes):]); err != nil {
				return err
			}
			c.nodes = append(c.nodes, n)
		}
	}
	return nil
}

// configure gives a node its paths and its file.
func (c *Cluster) configure(n *Node, ports []int) (err error) {
	n.Dir = filepath.Join(c.opts.Dir, n.Name)
	if c.opts.Power {
		if n.machine, err = newMachine(n.Dir); err != nil {
			return err
		}
	}
	return c.writeConfig(n, ports)
}

// writeConfig gives a node that has a directory its addresses and its configuration file.
func (c *Cluster) writeConfig(n *Node, ports []int) (err error) {
	n.Log, n.config = n.Dir+".log", n.Dir+".yaml"
	if c.opts.Clock {
		n.flags = []string{"--unsafe-test-clock", n.clockFile()}
	}
	if n.link, err = c.plugIn(n.Dir); err != nil {
		return err
	}
	n.listen, n.S3, n.NBD = n.address(ports[0]), "http://"+n.address(ports[1]), n.address(ports[3])
	n.NFS = n.address(ports[5])
	lines := []string{
		"name: " + n.Name, "zone: " + n.Zone, "dir: " + n.Dir, "listen: " + n.listen,
		"s3: " + n.address(ports[1]), "admin: " + n.address(ports[2]), "nbd: " + n.NBD, "files: " + n.address(ports[4]),
		fmt.Sprintf("expect: %d", c.opts.Zones*c.opts.Nodes),
	}
	if slices.Contains(c.opts.HTTPS, n.Name) {
		n.S3 = "https://" + n.address(ports[1])
		lines = append(lines, "s3_tls:", "  cert: "+filepath.Join(c.opts.Dir, certFile), "  key: "+filepath.Join(c.opts.Dir, keyFile))
	}
	lines = append(lines, c.opts.Settings...)
	return os.WriteFile(n.config, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// form founds the cluster on the first node and lets the others join.
func (c *Cluster) form(ctx context.Context) error {
	founder := c.nodes[0]
	if err := founder.run("server", "--bootstrap"); err != nil {
		return err
	}
	invitation, err := founder.wait(ctx, "invitation")
	if err != nil {
		return err
	}
	for _, n := range c.nodes[1:] {
		if err := n.run("join", invitation.Token); err != nil {
			return err
		}
	}
	return c.WaitReady(ctx)
}

// Add lets one more node join, and waits until it serves. Nobody else may use the
// cluster meanwhile.
func (c *Cluster) Add(ctx context.Context, name, zone string) (*Node, error) {
	token, err := c.joinToken(ctx)
	if err != nil {
		return nil, err
	}
	ports, err := freePorts(portsPerNode)
	if err != nil {
		return nil, err
	}
	n := &Node{Name: name, Zone: zone, bin: c.opts.Binary}
	if err := c.configure(n, ports); err != nil {
		return nil, err
	}
	c.nodes = append(c.nodes, n)
	if err := n.run("join", token); err != nil {
		return nil, err
	}
	return n, n.WaitReady(ctx)
}

func (c *Cluster) joinToken(ctx context.Context) (string, error) {
	out, err := c.nodes[0].Cairn(ctx, "node", "token", "--json")
	if err != nil {
		return "", err
	}
	var invitation event
	err = json.Unmarshal(out, &invitation)
	return invitation.Token, err
}

// WaitReady waits until every node that runs serves S3.
func (c *Cluster) WaitReady(ctx context.Context) error {
	return parallel.All(c.running(), func(n *Node) error { return n.WaitReady(ctx) })
}

// Nodes returns all nodes, by zone and number.
func (c *Cluster) Nodes() []*Node { return c.nodes }

func (c *Cluster) running() []*Node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *Node) bool { return !n.Running() })
}

// Node returns a node by name.
func (c *Cluster) Node(name string) *Node {
	i := slices.IndexFunc(c.nodes, func(n *Node) bool { return n.Name == name })
	if i < 0 {
		panic("testproc: no node " + name)
	}
	return c.nodes[i]
}

// CertFile is the certificate of the gateways that speak https.
func (c *Cluster) CertFile() string { return filepath.Join(c.opts.Dir, certFile) }

func (n *Node) clockFile() string { return n.Dir + ".clock" }

// SetClockAhead is [Cluster.SetClockAhead] for one node. A negative d puts its clock behind.
func (n *Node) SetClockAhead(d time.Duration) error {
	return os.WriteFile(n.clockFile(), []byte(d.String()), 0o600)
}

// SetClockAhead puts the clock by which blobs age ahead of the host's. Each node follows a
// moment later, and keeps it over restarts. The cluster needs Options.Clock.
func (c *Cluster) SetClockAhead(d time.Duration) error {
	return c.each(func(n *Node) error { return n.SetClockAhead(d) })
}

// Close kills what still runs and switches off the machines.
func (c *Cluster) Close() {
	for _, n := range c.nodes {
		n.Kill()
		if n.machine != nil {
			_ = n.machine.off() // it may be off already
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.links {
		_ = command("umount", l.netns) // it may be gone already
	}
}

// Stop stops all nodes that run, side by side, as an operator would.
func (c *Cluster) Stop() error {
	return parallel.All(c.running(), (*Node).Stop)
}

// StartAll starts all nodes that do not run and waits until all serve.
func (c *Cluster) StartAll(ctx context.Context) error {
	for _, n := range c.nodes {
		if !n.Running() {
			if err := n.Start(); err != nil {
				return err
			}
		}
	}
	return c.WaitReady(ctx)
}
