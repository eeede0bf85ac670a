package gateway

import (
	"context"

	"cairn/objectapi/notify"
	"cairn/objectapi/notify/sinks"
	"cairn/objectapi/targets"
)

// Probe tries a target of any kind.
func Probe(ctx context.Context, t *targets.Target) error {
	return notify.Connector(sinks.Open).Test(ctx, t, "", "")
}
