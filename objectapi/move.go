package objectapi

import (
	"context"

	"cairn/objectapi/bucket"
	"cairn/objectapi/frame"
	"cairn/objectapi/machine"
	"cairn/objectapi/mover"
	"cairn/store"
)

// move takes a version to another class; see [mover.Move.Run].
func (g *Gateway) move(ctx context.Context, b *bucket.Bucket, key string, v machine.VersionID, to machine.Transition) error {
	rows, err := g.rowsOf(b, machine.Cause{})
	if err != nil {
		return err
	}
	m := mover.Move{
		Objects: rows, Blobs: g.store, NS: b.NS(), Key: key, Version: v, To: to,
		Copy: func(ctx context.Context, rec *machine.Record, p machine.Piece, class store.Class, compress bool) (store.Placed, frame.Frame, error) {
			placed, f, err := g.moveBlob(ctx, b, key, rec, p, class, compress)
			g.observer.moved.Add(float64(placed.Len))
			return placed, f, err
		},
	}
	return m.Run(ctx)
}
