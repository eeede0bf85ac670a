package s3api

import (
	"context"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/mover"
	"github.com/cairn-storage/cairn/store"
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
