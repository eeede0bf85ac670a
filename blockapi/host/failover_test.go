package host

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// A client abandons its connection and ends that epoch. Whatever is still on its way through the
// old connection has no effect, wherever the two connections and the owner are.
func TestRetiredEpochTakesNoWrites(t *testing.T) {
	for name, at := range map[string]struct{ old, next int }{
		"both at the owner": {0, 0}, "away from the owner": {0, 1}, "to the owner": {1, 0}, "both elsewhere": {1, 2}, "same other node": {1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, gp3, func(t *testing.T, _ *world, id catalog.VolumeID, p [3]*process) {
				ctx := t.Context()
				plain := open(t, p[0], id)
				defer plain.Close()
				attach := func(p *process, retire uint64) (Device, uint64) {
					e, err := p.Exports().Attach(ctx, nbd.Peer{Failover: &nbd.Failover{Retire: retire}}, id.String())
					require.NoError(t, err)
					return e.(*export).Device, e.Info().Route.Epoch
				}
				requireNumber := func(d Device, want uint64) {
					t.Helper()
					n, err := number(ctx, d, 0)
					require.NoError(t, err)
					require.Equal(t, want, n)
				}
				old, epoch := attach(p[at.old], 0)
				defer old.Close()
				require.NoError(t, stamp(ctx, old, 0, 1))

				next, later := attach(p[at.next], epoch)
				defer next.Close()
				require.Greater(t, later, epoch)
				requireNumber(next, 1)
				require.NoError(t, stamp(ctx, next, 0, 2))
				for _, err := range []error{stamp(ctx, old, 0, 1), old.Trim(ctx, 0, 1<<20, true), old.Zero(ctx, 0, block, nbd.ZeroMode{})} {
					require.True(t, store.Is(err, store.KindMoved), "%v", err)
				}
				requireNumber(next, 2)
				require.NoError(t, stamp(ctx, plain, 1, 1), "a client without the extension follows the volume")

				again, same := attach(p[at.old], epoch)
				defer again.Close()
				require.Equal(t, later, same, "an epoch ends only once")
				fresh, last := attach(p[at.old], math.MaxUint64)
				defer fresh.Close()
				require.Greater(t, last, later)
				requireNumber(fresh, 2)
			})
		})
	}
}
