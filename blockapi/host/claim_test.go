package host

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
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
