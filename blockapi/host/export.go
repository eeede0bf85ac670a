package host

import (
	"context"
	"iter"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// export is a device as an NBD connection uses it.
type export struct {
	Device
	family store.NS
	info   nbd.Info
}

var _ nbd.Export = (*export)(nil)

// Info implements [nbd.Export].
func (e *export) Info() nbd.Info { return e.info }

// Detach implements [nbd.Export].
func (e *export) Detach() { e.Close() }

// Extents implements [nbd.Export].
func (e *export) Extents(ctx context.Context, about nbd.MetaContext, off, n int64) iter.Seq2[nbd.Extent, error] {
	if about.Since == "" {
		return e.Device.Extents(ctx, nil, off, n)
	}
	id, err := catalog.ParseSnapshotID(about.Since)
	if err == nil && id.Family != e.family {
		err = unknown(about.Since)
	}
	if err != nil {
		return func(yield func(nbd.Extent, error) bool) { yield(nbd.Extent{}, err) }
	}
	return e.Device.Extents(ctx, &machine.Target{Snapshot: id.Number}, off, n)
}
