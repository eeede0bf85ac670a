package client

import (
	"context"
	"time"
)

// JoinTokenHeader carries the token that [Client.RevokeJoinToken] revokes.
const JoinTokenHeader = "Cairn-Join-Token"

// CreateSingleUseJoinToken returns a join token that admits one node.
func (c *Client) CreateSingleUseJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error) {
	return fetch[JoinToken](ctx, c, newRequest("POST /v1/token").json(map[string]any{"valid_s": int64(validFor / time.Second), "single_use": true}))
}

// RevokeJoinToken revokes the join token in the header Cairn-Join-Token. Nodes that have joined
// with it stay.
func (c *Client) RevokeJoinToken(ctx context.Context, token string) error {
	r := newRequest("POST /v1/token/revoke")
	r.header.Set(JoinTokenHeader, token)
	return c.exec(ctx, r)
}

// RevokeAllJoinTokens revokes every join token that exists.
func (c *Client) RevokeAllJoinTokens(ctx context.Context) error {
	return c.exec(ctx, newRequest("POST /v1/token/revoke").param("all", true))
}

// MetricsToken returns the token that opens only /metrics, on every node. With rotate, it first
// replaces the token.
func (c *Client) MetricsToken(ctx context.Context, rotate bool) (*MetricsToken, error) {
	return fetch[MetricsToken](ctx, c, newRequest("POST /v1/metrics-token").json(map[string]bool{"rotate": rotate}))
}

// GetCA returns the cluster's certificate authority.
func (c *Client) GetCA(ctx context.Context) (*CA, error) {
	return fetch[CA](ctx, c, newRequest("GET /v1/ca"))
}

// RotateCA starts to replace the certificate authority. force has no effect since release 0.4.0.
func (c *Client) RotateCA(ctx context.Context, force bool) (*CA, error) {
	return fetch[CA](ctx, c, newRequest("POST /v1/ca/rotate").param("force", force))
}

// MetricsToken is a bearer token for Prometheus.
type MetricsToken struct {
	Token string `json:"token"`
}

// CA is the certificate authority of a cluster.
type CA struct {
	Fingerprint string    `json:"fingerprint"` // SHA-256, in hex
	Expires     time.Time `json:"expires"`
	PEM         string    `json:"pem"` // during a rotation, followed by the former CA
	Rotating    bool      `json:"rotating"`
	Waiting     []string  `json:"waiting"` // the nodes that a rotation waits for
}
