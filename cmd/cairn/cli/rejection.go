package cli

import (
	"context"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/node"
)

// auditRejection records a failed attempt to take the name, identity or disk of a node.
func (s *services) auditRejection(ctx context.Context, r node.Rejection) {
	c := &audit.Call{
		Service: audit.Admin, Name: r.Action, Caller: &audit.Caller{Type: "Node", UserName: r.Node}, Remote: r.Addr,
		Input: map[string]any{"node": r.Node, "address": r.Addr, "path": r.Path},
	}
	c.Fail(r.Err)
	s.audit.Record(ctx, c)
}
