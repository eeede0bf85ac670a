package quota

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Rows returns rows of filesystems that refuse a [machine.Put] beyond the quota, for those who write
// files without being a mount.
func (m *Meter) Rows(r store.Rows) store.Rows { return limited{r, m} }

type limited struct {
	store.Rows
	meter *Meter
}

// Do implements [store.Rows].
func (l limited) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if machine.Puts(cmd) {
		if owner := l.meter.ownerOf(ctx, ns); owner != "" {
			if err := l.meter.Check(ctx, owner, l.meter.Limit(ctx, owner)); err != nil {
				return nil, err
			}
		}
	}
	return l.Rows.Do(ctx, ns, key, cmd, placed...)
}

// ownerOf returns whose a filesystem is; empty if that cannot be told.
func (m *Meter) ownerOf(ctx context.Context, ns store.NS) (owner string) {
	if known, ok := m.owners.Load(ns); ok {
		return known.(string)
	}
	m.ask(ctx, func(ctx context.Context) error {
		f, err := m.files.Find(ctx, (&catalog.Filesystem{NS: ns}).ID())
		if err == nil {
			owner = f.Owner
			m.owners.Store(ns, owner)
		}
		return err
	})
	return owner
}
