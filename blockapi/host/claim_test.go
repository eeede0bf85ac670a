package host

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

func TestClaimStaysIdleAfterARelease(t *testing.T) {
	idleKey := hostID("worker")&^3 | 2
	released := &machine.Reservations{Generation: 3, Hosts: []machine.Registrant{{Host: "worker", Key: idleKey}}}
	require.True(t, claimOf(released, "laptop").Idle)
}

func TestClaimNamesTheHostToMapAs(t *testing.T) {
	r := &machine.Reservations{Type: machine.ReservedAccessExclusive, Holder: "worker", Hosts: []machine.Registrant{{Host: "worker", Key: 1}}}
	require.Equal(t, "worker", claimOf(r, "laptop").ReservedFor)
	require.Empty(t, claimOf(r, "worker").ReservedFor)
}

func TestClearingKeepsAPodFenced(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, _ *world, id catalog.VolumeID, p [3]*process) {
		const pod, kind = "worker_csi-1", machine.ReservedAccessExclusive
		key := hostID(pod)&^3 | 1
		peer := nbd.Peer{Remote: "10.0.0.1:1", Failover: &nbd.Failover{}}
		claim := func(host string) *nbd.Claim {
			info, err := p[1].Exports().Describe(t.Context(), peer, id.String()+":"+host)
			require.NoError(t, err)
			return info.Route.Claim
		}
		step(t, p[2], id, machine.Reserve{Host: pod, Key: key})
		before := claim("me").Generation
		step(t, p[2], id, machine.Reserve{Step: machine.ReserveAcquire, Host: pod, Key: key, Type: kind})
		e, err := p[0].Exports().Attach(t.Context(), peer, id.String()+":"+pod)
		require.NoError(t, err)
		t.Cleanup(e.Detach)
		device := e.(*export).Device
		require.NoError(t, stamp(t.Context(), device, 1, 1))
		require.Equal(t, &nbd.Claim{Generation: before + 1}, claim(pod))

		step(t, p[2], id, machine.Reserve{Host: "me", Key: 1})
		for _, s := range []machine.ReserveStep{machine.ReservePreempt, machine.ReserveRelease, machine.ReserveClear} {
			step(t, p[2], id, machine.Reserve{Step: s, Host: "me", Key: 1, Other: key, Type: kind})
			require.Equal(t, store.KindDenied, store.KindOf(stamp(t.Context(), device, 1, 2)), "the old connection")
			require.True(t, claim(pod).Lost, "a new connection")
			require.Greater(t, claim("me").LastPod, before, "a mapping that missed the pod")
		}
	})
}
