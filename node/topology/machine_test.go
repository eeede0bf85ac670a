package topology

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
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

	f.Cluster.FeatureLevel = uint32(version.V3)
	_, err = Reencode(t.Context(), f, oneShard(4096))
	require.ErrorContains(t, err, "needs cluster version 4")
}
