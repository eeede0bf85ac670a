package host

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbd/nbdtest"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// TestConformance runs the suite of exports on a volume of this process, and on one
// of another.
func TestConformance(t *testing.T) {
	for name, proxied := range map[string]bool{"here": false, "elsewhere": true} {
		t.Run(name, func(t *testing.T) {
			nbdtest.Run(t, func(c nbdtest.TB) nbd.Export {
				w := newWorld(t, 1)
				w.journals.SetFaults(nil)
				a, b := w.start("a"), w.start("b")
				c.Cleanup(func() { require.NoError(c, a.Close()); require.NoError(c, b.Close()) })
				id := w.create(machine.Spec{Size: 64, Type: machine.TypeIO2, IOPS: 64_000})
				e, err := a.Exports().Attach(context.Background(), nbd.Peer{}, id.String())
				require.NoError(c, err)
				if !proxied {
					return e
				}
				c.Cleanup(e.Detach)
				e, err = b.Exports().Attach(context.Background(), nbd.Peer{}, id.String())
				require.NoError(c, err)
				require.NotNil(c, b.known(id).site.Load().remote)
				return e
			})
		})
	}
}

// fill writes a byte n times.
func fill(t *testing.T, d Device, off int64, n int, with byte) {
	p := arena.Get(n)
	copy(p, bytes.Repeat([]byte{with}, n))
	require.NoError(t, d.Write(t.Context(), p, off, false))
}

func extents(t *testing.T, e nbd.Export, since string, n int64) (out []nbd.Extent) {
	for x, err := range e.Extents(t.Context(), nbd.MetaContext{Since: since}, 0, n) {
		require.NoError(t, err)
		if last := len(out) - 1; last >= 0 && out[last].Flags == x.Flags {
			out[last].Length += x.Length
		} else {
			out = append(out, x)
		}
	}
	return out
}

func TestExportsOfSnapshots(t *testing.T) {
	w := newWorld(t, 1)
	a, b := w.start("a"), w.start("b")
	defer func() { require.NoError(t, a.Close()); require.NoError(t, b.Close()) }()
	id := w.create(machine.Spec{Size: 1})
	ctx := t.Context()
	open := func(p *process, name string) nbd.Export {
		e, err := p.Exports().Attach(ctx, nbd.Peer{}, name)
		require.NoError(t, err)
		t.Cleanup(e.Detach)
		return e
	}
	v := open(a, id.String())
	fill(t, v.(*export).Device, 0, 1<<20, 1)
	n, err := b.Snapshot(ctx, id, &machine.CreateSnapshot{})
	require.NoError(t, err)
	first := catalog.SnapshotID{Family: id.Family, Number: n}.String()
	fill(t, v.(*export).Device, 1<<20, 1<<20, 2)

	require.Equal(t, []nbd.Extent{{Length: 1 << 20}, {Length: 1 << 20, Flags: nbd.ExtentChanged}, {Length: 2 << 20}}, extents(t, open(b, id.String()), first, 4<<20))
	require.NoError(t, a.Release(ctx, id)) // flushes
	names, err := b.Exports().Snapshots(ctx, nbd.Peer{}, id.String())
	require.NoError(t, err)
	require.Equal(t, []string{first}, names)

	s := open(b, id.String()+"@"+first)
	require.True(t, s.Info().ReadOnly)
	p := make([]byte, 2<<20)
	var holes nbd.Holes
	require.NoError(t, s.Read(ctx, p, 0, &holes))
	require.NoError(t, holes.Fill(p))
	require.Equal(t, append(bytes.Repeat([]byte{1}, 1<<20), make([]byte, 1<<20)...), p)
	require.True(t, store.Is(s.Write(ctx, arena.Get(1), 0, false), store.KindDenied))

	other := w.create(machine.Spec{Size: 1})
	for _, bad := range []string{"", "@" + first, "nothing", other.String() + "@" + first, id.String() + "@x"} {
		_, err := b.Exports().Describe(ctx, nbd.Peer{}, bad)
		require.Contains(t, []store.ErrKind{store.KindNotFound, store.KindInvalid}, store.KindOf(err), "%q: %v", bad, err)
	}
}

// TestWhoMayAttach has hosts by address.
func TestWhoMayAttach(t *testing.T) {
	w := newWorld(t, 1)
	a := w.start("a")
	defer func() { require.NoError(t, a.Close()) }()
	ctx := t.Context()
	rows, cat := machine.NewClient(w.store), catalog.New(w.store)
	family := store.MakeNS(store.KindBlock, 9)
	id := catalog.VolumeID{Family: family}
	var err error
	id.Branch, err = rows.CreateVolume(ctx, family, &machine.CreateVolume{Attributes: machine.Attributes{User: "alice", Spec: machine.Spec{Size: 1}}})
	require.NoError(t, err)
	require.NoError(t, cat.Bind(ctx, "db", "alice", id))

	local, remote := nbd.Peer{Remote: "127.0.0.1:5"}, nbd.Peer{Remote: "10.0.0.1:5"}
	try := func(peer nbd.Peer, want store.ErrKind, listed int) {
		t.Helper()
		info, err := a.Exports().Describe(ctx, peer, "db")
		if want == store.KindInternal {
			require.NoError(t, err)
			require.Equal(t, int64(1<<30), info.Size)
		} else {
			require.True(t, store.Is(err, want), "%v", err)
		}
		list, err := a.Exports().List(ctx, peer)
		require.NoError(t, err)
		require.Len(t, list, listed)
	}
	const fine = store.KindInternal
	try(local, fine, 1)
	try(remote, fine, 1)

	require.NoError(t, rows.Attach(ctx, family, &machine.Attach{Branch: id.Branch, Host: "i-0123"}))
	try(local, fine, 1)
	require.NoError(t, rows.Detach(ctx, family, &machine.Detach{Branch: id.Branch}))
	require.NoError(t, rows.Attach(ctx, family, &machine.Attach{Branch: id.Branch, Host: "10.0.0.1"}))
	try(local, store.KindDenied, 1)
	try(remote, fine, 1)
}
