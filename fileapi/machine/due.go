package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// LifecycleCols has the column with the rules and the pass of a [Lifecycle].
const LifecycleCols store.Cols = 1 << ColLifecycle

type ReapDue struct{ At store.Time }

func (d *ReapDue) Wire(c *wire.Coder) { wire.Uvarint(c, &d.At) }

type AskReapDue struct{}

func (*AskReapDue) Wire(*wire.Coder) {}

// ReapDue returns the time from which [Client.Reap] may find work, or 0 if only a change can create
// any.
func (c *Client) ReapDue(ctx context.Context) (store.Time, error) {
	var due ReapDue
	err := c.ask(ctx, Root, QueryReapDue, &AskReapDue{}, &due)
	return due.At, err
}
