package gateway

import (
	"context"

	"cairn/objectapi/targets"
)

// Probe tries a target of any kind.
func Probe(ctx context.Context, t *targets.Target) error {
	conn, err := t.Dial(ctx, "tcp", t.HostPort())
	if err != nil {
		return err
	}
	return conn.Close()
}
