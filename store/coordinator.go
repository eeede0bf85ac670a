package store

import "context"

// Coordinator is a [Splitter] whose requests may need the rows of several ranges. [Rows] hand it each
// request on the node that sends it, and it takes the steps that the request needs.
type Coordinator interface {
	Splitter

	// Do runs a command, and Ask answers a query, with the guarantees of [Rows].
	Do(ctx context.Context, call Call, cmd []byte) (reply []byte, err error)
	Ask(ctx context.Context, call Call, query []byte) (reply []byte, err error)

	// SplitKey returns the key nearest to key at which the range of rd can be split to advantage, or nil.
	SplitKey(rd Reader, key []byte) ([]byte, error)
}

// Call is a request that a [Coordinator] was handed.
type Call struct {
	NS  NS
	Key []byte
	// Send sends a message to the range of a key in the request's place. A command gets the request's name and
	// receipts, so of all that are sent, only one takes effect.
	Send func(ctx context.Context, key, msg []byte) (reply []byte, err error)
	// Rows take all other steps, and hand them to the Coordinator too.
	Rows Rows
	// Killpoint is told of the steps at which tests interrupt a protocol.
	Killpoint interface{ At(point string) }
}
