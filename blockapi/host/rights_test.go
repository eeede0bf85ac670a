package host

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/qos"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// step has a host do something with the reservations of a volume, and tells the volume's
// owner by way of a process.
func step(t *testing.T, by *process, id catalog.VolumeID, x machine.Reserve) {
	t.Helper()
	x.Branch = id.Branch
	_, err := by.rows.Reserve(t.Context(), id.Family, &x)
	require.NoError(t, err)
	require.NoError(t, by.Reload(t.Context(), id))
}

// TestFencedHost has two hosts share a volume until one preempts the other, whose owner
// hangs: from then on the other writes nothing, whatever it does.
func TestFencedHost(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		connect := func(to *process, name, from string) Device {
			e, err := to.Exports().Attach(t.Context(), nbd.Peer{Remote: from}, id.String()+name)
			require.NoError(t, err)
			t.Cleanup(e.Detach)
			return e.(*export).Device
		}
		const kind = machine.ReservedWriteRegistrants
		one, two := connect(p[0], ":one", "10.0.0.1:1"), connect(p[1], "", "10.0.0.2:1")
		step(t, p[2], id, machine.Reserve{Host: "one", Key: 1})
		step(t, p[2], id, machine.Reserve{Host: "10.0.0.2", Key: 2})
		step(t, p[2], id, machine.Reserve{Step: machine.ReserveAcquire, Host: "one", Key: 1, Type: kind})
		require.NoError(t, stamp(t.Context(), one, 1, 1))
		require.NoError(t, stamp(t.Context(), two, 1, 2))
		stranger := connect(p[1], ":other", "10.0.0.2:2")
		requireNumber(t, stranger, 1, 2)
		require.True(t, store.Is(stamp(t.Context(), stranger, 1, 3), store.KindDenied))
		require.Error(t, stranger.Flush(t.Context()))

		p[0].Hang()
		late := make(chan error, 1)
		go func() { late <- stamp(context.Background(), one, 1, 4) }()
		step(t, p[2], id, machine.Reserve{Step: machine.ReservePreempt, Host: "10.0.0.2", Key: 2, Other: 1, Type: kind})
		require.NoError(t, stamp(t.Context(), two, 1, 5))
		p[0].Resume()
		require.True(t, store.Is(<-late, store.KindDenied))
		again := connect(p[2], ":one", "10.0.0.1:2")
		require.True(t, store.Is(stamp(t.Context(), again, 1, 6), store.KindDenied))
		requireNumber(t, again, 1, 5)
	})
}

// slow is a volume that takes its time to write.
type slow struct {
	engine
	row  machine.Volume
	wait chan struct{}
}

func (v *slow) Info() machine.Volume         { return v.row }
func (v *slow) Reload(context.Context) error { return nil }

func (v *slow) Write(_ context.Context, p []byte, _ int64, _ bool) error {
	<-v.wait
	arena.Put(p)
	return nil
}

// TestReservationOutlastsWrites wants a change of reservations to wait for what they do
// not allow any more, also if an earlier attempt has given up.
func TestReservationOutlastsWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &slow{wait: make(chan struct{})}
		v.row.Spec = gp3
		o := newOwned(v, qos.New(&v.row.Spec))
		write := func() error {
			return o.do(t.Context(), &request{op: opWrite, host: hostID("one"), n: block, p: arena.Get(block)})
		}
		go func() { _ = write() }()
		synctest.Wait()
		v.row.Reservations = machine.Reservations{Generation: 1, Type: machine.ReservedWriteExclusive, Holder: "two"}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		require.ErrorIs(t, o.reload(ctx), context.Canceled)
		changed := make(chan error, 1)
		go func() { changed <- o.reload(t.Context()) }()
		synctest.Wait()
		require.Empty(t, changed, "the write is not over")
		require.ErrorIs(t, write(), errReserved)
		close(v.wait)
		require.NoError(t, <-changed)
	})
}
