package manage

import (
	"context"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
)

func nameOf(f *catalog.Filesystem) string {
	if f == nil {
		return ""
	}
	return f.Name
}

// replicationOf returns how the replication fares that a filesystem belongs to; nil if there is
// none.
func replicationOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*client.FilesystemReplication, error) {
	p, err := c.Progress(ctx, f)
	if err != nil || p == nil {
		return nil, err
	}
	x := &client.FilesystemReplication{From: nameOf(p.From), To: nameOf(p.To), Ending: p.Ending, Blocker: p.Waits}
	if p.Left != nil {
		x.PendingBytes, x.PendingChanges = p.Left.Bytes, p.Left.Rows
	}
	if p.Shown != 0 {
		at := p.Shown.Std()
		x.RecoveryPoint = &at
	}
	return x, nil
}

// Replicate begins the replication of a filesystem.
func (h *Files) Replicate(c *caller.Caller, name string, q client.FilesystemReplicationRequest) (*client.FilesystemReplication, error) {
	f, err := h.Ops.Replicate(c, name, q.To)
	if err != nil {
		return nil, err
	}
	x, err := replicationOf(c.Context(), h.Files, f)
	if x != nil && !h.Ops.Shows(c, f, efs+"DescribeReplicationConfigurations") {
		x = &client.FilesystemReplication{From: client.HiddenKey, To: q.To}
	}
	return x, err
}
