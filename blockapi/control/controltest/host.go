// Package controltest has what tests of the services above volumes need: a host with
// everything in memory. It is never part of the product.
package controltest

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Host is a host of volumes that a test can put out of reach.
type Host struct {
	*host.Host
	// Down, if set, fails every call, as an owner that cannot be reached does.
	Down atomic.Bool
	// Released counts the calls of Release.
	Released atomic.Int32
}

// NewHost returns the host of a store, with journals of its own. It is closed with the
// test.
func NewHost(t testing.TB, s store.Store) *Host {
	h, err := host.New(host.Config{
		Store: s, Keys: Keys(s), Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"), Catalog: catalog.New(s),
		Logger: slog.New(slog.DiscardHandler), CacheBytes: 16 << 20,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, h.Close()) })
	return &Host{Host: h}
}

// Keys returns the keys of a store, as its host has them.
func Keys(s store.Store) *kms.Service { return kms.New(s, [32]byte{1}) }

func (h *Host) reach() error {
	if h.Down.Load() {
		return store.Errorf(store.KindUnavailable, "reach the volume's host", "it is down")
	}
	return nil
}

// Snapshot implements control.Host.
func (h *Host) Snapshot(ctx context.Context, id catalog.VolumeID, x *machine.CreateSnapshot) (machine.SnapshotID, error) {
	if err := h.reach(); err != nil {
		return 0, err
	}
	return h.Host.Snapshot(ctx, id, x)
}

// Clone implements control.Host.
func (h *Host) Clone(ctx context.Context, id catalog.VolumeID, x *machine.CreateVolume) (machine.Branch, error) {
	if err := h.reach(); err != nil {
		return 0, err
	}
	return h.Host.Clone(ctx, id, x)
}

// Reload implements control.Host.
func (h *Host) Reload(ctx context.Context, id catalog.VolumeID) error {
	if err := h.reach(); err != nil {
		return err
	}
	return h.Host.Reload(ctx, id)
}

// Release implements control.Host.
func (h *Host) Release(ctx context.Context, id catalog.VolumeID) error {
	h.Released.Add(1)
	if err := h.reach(); err != nil {
		return err
	}
	return h.Host.Release(ctx, id)
}
