package host

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

var shared = machine.Spec{Size: 4, Type: machine.TypeIO2, IOPS: 100, MultiAttach: true}

// attach and detach change the attachments, and have that hold by way of a process.
func attach(t *testing.T, by *process, id catalog.VolumeID, host string) {
	t.Helper()
	require.NoError(t, by.rows.Attach(t.Context(), id.Family, &machine.Attach{Branch: id.Branch, Host: host}))
	require.NoError(t, by.Reload(t.Context(), id))
}

func detach(t *testing.T, by *process, id catalog.VolumeID, host string) {
	t.Helper()
	require.NoError(t, by.rows.Detach(t.Context(), id.Family, &machine.Detach{Branch: id.Branch, Host: host}))
	require.NoError(t, by.Reload(t.Context(), id))
}

// guest is a client with the number of times that it was told to leave.
type guest struct {
	Device
	cut atomic.Int32
}

func visit(t *testing.T, to *process, id catalog.VolumeID, name, from string) (*guest, error) {
	g := &guest{}
	e, err := to.Exports().Attach(t.Context(), nbd.Peer{Remote: from, Disconnect: func() { g.cut.Add(1) }}, id.String()+name)
	if err != nil {
		return nil, err
	}
	t.Cleanup(e.Detach)
	g.Device = e.(*export).Device
	return g, nil
}

// TestDetachedHost has three hosts share a volume, which is known by name or by address,
// until one is detached, whose owner hangs with a write of it: from then on it does nothing
// any more, whatever it tries, and the others go on.
func TestDetachedHost(t *testing.T) {
	inBubble(t, shared, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		connect := func(to *process, name, from string) *guest {
			g, err := visit(t, to, id, name, from)
			require.NoError(t, err)
			return g
		}
		refused := func(name, from string) {
			t.Helper()
			_, err := visit(t, p[2], id, name, from)
			require.Equal(t, machine.ReasonAttachment, store.ReasonOf(err), "%v", err)
		}
		refused("", "10.0.0.1:1")
		for _, host := range []string{"i-1", "i-2", "10.0.0.3"} {
			attach(t, p[2], id, host)
		}
		refused("", "10.0.0.1:1")
		refused(":10.0.0.3", "10.0.0.1:1")
		here, proxied := connect(p[0], ":i-1", "10.0.0.1:1"), connect(p[1], ":i-1", "10.0.0.1:2")
		two, three := connect(p[1], ":i-2", "10.0.0.1:3"), connect(p[2], ":any", "10.0.0.3:1")
		for i, g := range []*guest{here, proxied, two, three} {
			require.NoError(t, stamp(t.Context(), g, int64(i), 1))
		}

		p[0].Hang()
		late := make(chan error, 1)
		go func() { late <- stamp(context.Background(), proxied, 1, 2) }()
		detach(t, p[2], id, "i-1")
		require.EqualValues(t, 1, proxied.cut.Load())
		require.NoError(t, stamp(t.Context(), two, 1, 3))
		p[0].Resume()
		require.Equal(t, machine.ReasonAttachment, store.ReasonOf(<-late))
		for _, g := range []*guest{here, proxied} {
			require.Equal(t, machine.ReasonAttachment, store.ReasonOf(stamp(t.Context(), g, 1, 4)))
			_, err := number(t.Context(), g, 1)
			require.Equal(t, machine.ReasonAttachment, store.ReasonOf(err))
		}
		refused(":i-1", "10.0.0.1:4")
		requireNumber(t, three, 1, 3)

		detach(t, p[1], id, "10.0.0.3")
		refused("", "10.0.0.3:2")
		require.EqualValues(t, 1, three.cut.Load())
		attach(t, p[1], id, "i-1")
		require.Error(t, stamp(t.Context(), here, 1, 5), "who was detached connects again")
		require.NoError(t, stamp(t.Context(), connect(p[0], ":i-1", "10.0.0.1:5"), 2, 5))
		require.NoError(t, stamp(t.Context(), two, 3, 5))
		require.Zero(t, two.cut.Load())
	})
}

// TestDetachedWhileConnecting: whoever looks for a detached host's connections does not see
// one that is being made.
func TestDetachedWhileConnecting(t *testing.T) {
	inBubble(t, shared, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		attach(t, p[0], id, "i-1")
		require.NoError(t, p[0].Release(t.Context(), id))
		open := p[1].Host.open
		p[1].Host.open = func(ctx context.Context, id catalog.VolumeID, force bool) (engine, error) {
			detach(t, p[0], id, "i-1")
			return open(ctx, id, force)
		}
		_, err := visit(t, p[1], id, ":i-1", "10.0.0.1:1")
		require.Equal(t, machine.ReasonAttachment, store.ReasonOf(err))
	})
}
