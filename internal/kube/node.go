package kube

import (
	"context"
	"net/http"
	"net/url"
	"slices"
)

// ZoneLabel is the standard label for the zone of a node.
const ZoneLabel = "topology.kubernetes.io/zone"

// Condition is an entry of an object's status.conditions.
type Condition struct {
	Type   string `json:"type"`
	Status string `json:"status"`
}

// Ready reports whether the condition Ready is true.
func Ready(conditions []Condition) bool {
	return slices.Contains(conditions, Condition{Type: "Ready", Status: "True"})
}

// Node is a Kubernetes node.
type Node struct {
	Metadata struct {
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
	Spec struct {
		Taints []struct {
			Key string `json:"key"`
		} `json:"taints"`
	} `json:"spec"`
}

// OutOfService reports whether an operator has declared that the node is shut down.
func (n *Node) OutOfService() bool {
	for _, taint := range n.Spec.Taints {
		if taint.Key == "node.kubernetes.io/out-of-service" {
			return true
		}
	}
	return false
}

// Node returns the node with a name.
func (c *Client) Node(ctx context.Context, name string) (*Node, error) {
	n := new(Node)
	return n, c.Do(ctx, http.MethodGet, "/api/v1/nodes/"+url.PathEscape(name), nil, n)
}
