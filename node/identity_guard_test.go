package node

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestOldImageStaysExcludedUntilItsNextIncarnation(t *testing.T) {
	m := founder(t)
	start := func(incarnation string) *identityGuard {
		w, err := openWitness(vfs.Default, m.cfg.Dir)
		require.NoError(t, err)
		return &identityGuard{member: m, witness: w, incarnation: incarnation}
	}
	g := start("01")
	require.False(t, g.excluded())
	g.markOutdated()
	require.True(t, start("01").excluded())
	require.False(t, start("02").excluded())
}
