package testproc

import (
	"context"
	"net/http"
)

// AskReady returns the HTTP status of the check that load balancers use, or 0 if the node does not respond.
func (n *Node) AskReady(ctx context.Context) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.S3+"/_cairn/health/ready", nil)
	if err != nil {
		return 0
	}
	resp, err := n.LocalClient().Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
