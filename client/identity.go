package client

import (
	"context"
	"fmt"
)

// ClusterIdentity tells a cluster from others, and from the one whose backup it was restored from.
type ClusterIdentity struct {
	ID         string `json:"id"`         // in hex, as [Status.Cluster]
	Generation uint32 `json:"generation"` // raised by a restore and by a recovery with loss
}

// Short returns the form that --admin takes: "3f2a9c1e", or "3f2a9c1e.1" in generation 1.
func (i ClusterIdentity) Short() string {
	if i.Generation == 0 {
		return fmt.Sprintf("%.8s", i.ID)
	}
	return fmt.Sprintf("%.8s.%d", i.ID, i.Generation)
}

// ClusterIdentity returns which cluster the node belongs to. It needs no quorum.
func (c *Client) ClusterIdentity(ctx context.Context) (*ClusterIdentity, error) {
	return fetch[ClusterIdentity](ctx, c, newRequest("GET /v1/identity"))
}
