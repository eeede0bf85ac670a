package testproc

import (
	"context"
	"os"
)

// StartSibling starts a second cluster of the same binary, on loopback and in a new directory
// below this cluster's. It has one node in each zone.
func (c *Cluster) StartSibling(ctx context.Context, prefix string, zones int) (*Cluster, error) {
	dir, err := os.MkdirTemp(c.opts.Dir, prefix)
	if err != nil {
		return nil, err
	}
	return Start(ctx, Options{Binary: c.opts.Binary, Dir: dir, Zones: zones, Nodes: 1, Clock: true})
}
