package csi

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

func TestWhenAVolumeIsUnused(t *testing.T) {
	const pod = "one" + incarnationMark + "1"
	heldBy := func(host string, state keyState) client.Reservations {
		return client.Reservations{Type: exclusive, Hosts: []client.Registrant{{Host: host, Key: keyOf(host, state), Holds: true}}}
	}
	connected := func(host string) client.Volume {
		return client.Volume{Connections: []client.VolumeConnection{{Host: host, Address: "10.0.0.1:1"}}}
	}
	heard := func(host string, ago client.Seconds) client.Volume {
		return client.Volume{Probes: map[string]client.Seconds{host: ago}}
	}
	idle, used := heldBy("one", keyIdle), heldBy(pod, keyInUse)
	unanswered := client.Volume{ServingNode: "b1", Unanswered: []string{"b1"}}
	for name, x := range map[string]struct {
		volume client.Volume
		held   client.Reservations
		code   codes.Code
	}{
		"mapped before any pod":   {connected("laptop"), client.Reservations{}, codes.FailedPrecondition},
		"mapped after a pod":      {connected("one"), idle, codes.FailedPrecondition},
		"a mapping reconnects":    {heard("one", 1), idle, codes.Unavailable},
		"a mapping has ended":     {heard("one", 20), idle, codes.OK},
		"a fenced node connects":  {connected(pod), idle, codes.OK},
		"idle, owner silent":      {unanswered, idle, codes.Unavailable},
		"no owner, a node silent": {client.Volume{Unanswered: []string{"b1"}}, idle, codes.OK},
		"a pod's node reconnects": {heard(pod, 3), used, codes.FailedPrecondition},
		"used, owner silent":      {unanswered, used, codes.Unavailable},
		"a pod's node is lost":    {heard(pod, 20), used, codes.OK},
	} {
		synctest.Test(t, func(t *testing.T) {
			x.volume.ID = "vol-1"
			err := checkDeletable(t.Context(), nodeWith(t, NodeConfig{}, x.volume).api, &x.volume, &x.held)
			require.Equal(t, x.code, status.Code(err), "%s: %v", name, err)
		})
	}
}

func TestAConnectedNodeCountsAfterAClear(t *testing.T) {
	v := &client.Volume{Connections: []client.VolumeConnection{{Host: "one" + incarnationMark + "1", Address: "10.0.0.1:1"}}}
	require.ErrorContains(t, otherUser(v, &client.Reservations{}), "the node one still maps")
}
