package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestUnappliedHasTheCommandsThatTheRowsLack(t *testing.T) {
	sixVoters(t, func(t *testing.T, c *cluster, nodes []*testNode) {
		c.add1(NewSession(1), "applied")
		c.converge()
		for _, n := range nodes[2:] {
			c.crash(n)
		}
		_, err := nodes[0].g.Propose(t.Context(), Command{Data: []byte("add pending")})
		require.Equal(t, store.KindTimeout, store.KindOf(err))

		snap, err := nodes[1].g.ReadLocal()
		require.NoError(t, err)
		defer snap.Close()
		var commands []string
		for command, err := range nodes[1].g.Unapplied(snap) {
			require.NoError(t, err)
			commands = append(commands, string(command))
		}
		require.Equal(t, []string{"add pending"}, commands)
	})
}
