package control

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

const (
	alice = "alice"
	bob   = "bob"
)

// env is a service over a store in memory, whose clock a test can move.
type env struct {
	*Service
	t    *testing.T
	mem  *memstore.Store
	host *controltest.Host
	at   atomic.Int64 // milliseconds
}

func newEnv(t *testing.T) *env {
	e := &env{t: t, mem: memstore.New(machine.New())}
	e.at.Store(time.Now().Add(-1000 * time.Hour).UnixMilli())
	e.mem.SetClock(e.time)
	e.host = controltest.NewHost(t, e.mem)
	e.Service = New(Config{Store: e.mem, Keys: controltest.Keys(e.mem), Host: e.host, Logger: slog.New(slog.DiscardHandler)})
	e.now = e.time
	return e
}

func (e *env) time() time.Time { return time.UnixMilli(e.at.Load()) }

func (e *env) sleep(d time.Duration) { e.at.Add(d.Milliseconds()) }

// volume makes an empty gp3 volume.
func (e *env) volume(who, name string, gib uint32) *Volume {
	v, err := e.Create(ctx, who, &CreateVolume{Name: name, Attributes: machine.Attributes{Spec: machine.Spec{Size: gib}}})
	require.NoError(e.t, err)
	return v
}

func (e *env) snapshot(who string, v *Volume) *Snapshot {
	s, err := e.TakeSnapshot(ctx, who, v.ID, "", machine.SnapshotAttributes{})
	require.NoError(e.t, err)
	return s
}

// volumes returns the ids that a user is shown.
func (e *env) volumes(who string, state machine.VolumeState, after catalog.VolumeID) (ids []catalog.VolumeID) {
	for v, err := range e.Volumes(ctx, who, state, after) {
		require.NoError(e.t, err)
		ids = append(ids, v.ID)
	}
	return ids
}

func (e *env) snapshots(who string, shared bool) (ids []catalog.SnapshotID) {
	for s, err := range e.Snapshots(ctx, who, shared, catalog.SnapshotID{}) {
		require.NoError(e.t, err)
		ids = append(ids, s.ID)
	}
	return ids
}

// requireFails requires the kind and reason of an error.
func requireFails(t *testing.T, err error, kind store.ErrKind, reason string) {
	t.Helper()
	require.Error(t, err)
	require.Equal(t, kind, store.KindOf(err), "%v", err)
	require.Equal(t, reason, store.ReasonOf(err), "%v", err)
}

// stealing is a store in which something happens right before the first name of a
// volume is made.
type stealing struct {
	store.Store
	before func()
}

func (s *stealing) CreateName(ctx context.Context, n store.Name) (store.Name, error) {
	if n.Kind == store.NameExport {
		s.before()
	}
	return s.Store.CreateName(ctx, n)
}
