package testproc

import (
	"context"
	"os"
	"path/filepath"
)

// Duplicate is a second process with the name and zone of a node, at other addresses. It is
// not one of [Cluster.Nodes]. A cluster has at most one at a time.
type Duplicate struct {
	*Node // its directory is empty at first

	cluster *Cluster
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
	return &Duplicate{Node: n, cluster: c}, os.Mkdir(n.Dir, 0o700)
}

// Join runs `cairn join` with a new token.
func (d *Duplicate) Join(ctx context.Context) error {
	token, err := d.cluster.joinToken(ctx)
	if err != nil {
		return err
	}
	return d.run("join", token)
}

// Remove kills the process and removes its directory. The log stays.
func (d *Duplicate) Remove() error {
	d.Kill()
	return d.RemoveData()
}
