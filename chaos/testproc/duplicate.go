package testproc

import (
	"context"
	"os"
	"path/filepath"
)

// Duplicate is a second process with the name and zone of a node, at other addresses. It is
// not one of [Cluster.Nodes]. A cluster has at most one at a time.
type Duplicate struct {
	// Dir is its directory, which is empty at first.
	Dir string

	cluster *Cluster
	node    *Node
}

// Duplicate prepares a duplicate of a node. The caller must call [Duplicate.Remove].
func (c *Cluster) Duplicate(of *Node) (*Duplicate, error) {
	ports, err := freePorts(portsPerNode)
	if err != nil {
		return nil, err
	}
	n := &Node{Name: of.Name, Zone: of.Zone, Dir: filepath.Join(c.opts.Dir, "duplicate"), bin: c.opts.Binary}
	if err := c.writeConfig(n, ports); err != nil {
		return nil, err
	}
	return &Duplicate{Dir: n.Dir, cluster: c, node: n}, os.Mkdir(n.Dir, 0o700)
}

// Start runs `cairn server` on what the caller has copied into Dir.
func (d *Duplicate) Start() error { return d.node.Start() }

// Join runs `cairn join` with a new token.
func (d *Duplicate) Join(ctx context.Context) error {
	token, err := d.cluster.joinToken(ctx)
	if err != nil {
		return err
	}
	return d.node.run("join", token)
}

// WaitRejected waits until the process exits with an error, and returns the last line of its log.
// It is an error if the process serves clients instead.
func (d *Duplicate) WaitRejected(ctx context.Context) (reason string, err error) {
	return d.node.WaitRejected(ctx)
}

// Remove kills the process and removes its directory. The log stays.
func (d *Duplicate) Remove() error {
	d.node.Kill()
	return d.node.RemoveData()
}
