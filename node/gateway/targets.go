package gateway

import (
	"context"

	"cairn/objectapi/notify"
	"cairn/objectapi/notify/sinks"
	"cairn/objectapi/replication"
	"cairn/objectapi/targets"
)

// Probe tries a target of any kind.
func Probe(ctx context.Context, t *targets.Target) error {
	if t.Kind == targets.S3 {
		return replication.Probe(ctx, t)
	}
	return notify.Connector(sinks.Open).Test(ctx, t, "", "")
}
