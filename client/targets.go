package client

import (
	"context"
	"time"
)

// ListTargets returns the targets of an account, or of all accounts. An empty
// account selects all.
func (c *Client) ListTargets(ctx context.Context, account string) ([]Target, error) {
	return list[Target](ctx, c, newRequest("GET /v1/targets").param("account", account))
}

// CreateTarget registers a target. An empty account means the root account.
func (c *Client) CreateTarget(ctx context.Context, account string, req CreateTargetRequest) (*Target, error) {
	return fetch[Target](ctx, c, newRequest("POST /v1/targets").param("account", account).json(req))
}

// TestTarget checks that this node can reach a target with its credentials. It
// fails with [KindPrecondition] if not. An empty account means the root account.
func (c *Client) TestTarget(ctx context.Context, account, name string) error {
	return c.exec(ctx, newRequest("POST /v1/targets/{name}/test", name).param("account", account))
}

// DeleteTarget deletes a target. An empty account means the root account.
func (c *Client) DeleteTarget(ctx context.Context, account, name string) error {
	return c.exec(ctx, newRequest("DELETE /v1/targets/{name}", name).param("account", account))
}

// Target is an external destination for bucket notifications or replication.
type Target struct {
	Name    string    `json:"name"`
	Account string    `json:"account"`
	Kind    string    `json:"kind"`
	Address string    `json:"address"`
	Secrets []string  `json:"secrets"` // names only
	Created time.Time `json:"created"`
}

// CreateTargetRequest describes a new target.
type CreateTargetRequest struct {
	Name    string            `json:"name"`
	Kind    string            `json:"kind"` // the protocol, such as webhook, sqs or kafka
	URL     string            `json:"url"`
	Secrets map[string]string `json:"secrets,omitempty"`
	CA      string            `json:"ca,omitempty"`      // PEM certificates to trust instead of the system's
	Replace bool              `json:"replace,omitempty"` // overwrite a target of the same name
}
