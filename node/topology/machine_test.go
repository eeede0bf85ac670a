package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOneMachineIsReencodedForThree(t *testing.T) {
	one, f := formed(t, 3, "a1"), formed(t, 3, "a1", "b1", "c1")
	f.Policies, f.PGs = one.Policies, one.PGs
	p, err := Reencode(t.Context(), f, oneShard(4096))
	require.NoError(t, err)
	require.Len(t, p.Reencode, 2)
	for _, r := range p.Reencode {
		require.Contains(t, r.To, "3 copies")
	}
}
