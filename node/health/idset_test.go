package health

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIDSetTakesAnyID(t *testing.T) {
	var s idSet[uint32]
	for _, id := range []uint32{math.MaxUint32, 7, 0, smallIDs, smallIDs - 1, 8} {
		require.False(t, s.has(id), id)
		s.add(id)
		require.True(t, s.has(id), id)
	}
}
