package host

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// An idle owner does not notice at once that its volume was taken over. A reservation that is
// changed meanwhile must reach the new owner.
func TestFencingPassesAFormerOwner(t *testing.T) {
	for name, through := range map[string]int{"at the former owner": 0, "at a process that forwards to it": 1} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, gp3, func(t *testing.T, _ *world, id catalog.VolumeID, p [3]*process) {
				defer open(t, p[0], id).Close()
				defer open(t, p[1], id).Close()
				e, err := p[2].Exports().Attach(t.Context(), nbd.Peer{Failover: &nbd.Failover{Retire: math.MaxUint64}}, id.String()+":old")
				require.NoError(t, err)
				defer e.Detach()
				old := e.(*export).Device
				require.NoError(t, stamp(t.Context(), old, 0, 1))

				step(t, p[through], id, machine.Reserve{Host: "new", Key: 1})
				step(t, p[through], id, machine.Reserve{Step: machine.ReserveAcquire, Host: "new", Key: 1, Type: machine.ReservedAccessExclusive})
				err = stamp(t.Context(), old, 0, 2)
				require.True(t, store.Is(err, store.KindDenied), "%v", err)
			})
		})
	}
}
