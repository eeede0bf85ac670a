package s3api

import (
	"context"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// rehome stores the blob of a small object again after a rename, for its new key. The engine can only pack a blob,
// or free the rest of its pack, through the key that it was written for. A failure costs only space.
func (g *Gateway) rehome(ctx context.Context, ns store.NS, key string) {
	o, err := g.objects.Get(ctx, ns, key, machine.Whole)
	if err != nil || len(o.Pieces) != 1 || o.Pieces[0].Data != nil || o.Pieces[0].Ref.Len >= store.SmallBlob {
		return
	}
	p := &o.Pieces[0]
	placed, _, err := g.copyBlob(ctx, &destination{owner: store.Owner{NS: ns, Key: []byte(key)}, class: o.Class}, p)
	if err == nil {
		_ = g.objects.Repack(ctx, ns, key, o.Class, []store.Copy{{Of: p.Ref.Blob, Placed: placed}})
	}
}
