package gateway

import (
	"context"

	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/notify/sinks"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// Probe tries a target of any kind.
func Probe(ctx context.Context, t *targets.Target) error {
	if t.Kind == targets.S3 {
		return replication.Probe(ctx, t)
	}
	return notify.Connector(sinks.Open).Test(ctx, t, "", "")
}
