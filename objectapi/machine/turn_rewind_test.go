package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// A turn whose holder died while group time was ahead can be taken after the rewind.
func TestTurnAfterRewind(t *testing.T) {
	const now, lease, ahead = store.Time(1e12), 30_000, 48 * 3600_000
	var r Turn
	require.True(t, r.move(Take, 1, 1, now+ahead, now+ahead+lease, nil))
	require.False(t, r.move(Take, 2, 1, now+ahead, now+ahead+lease, nil))
	require.True(t, r.move(Take, 2, 1, now, now+lease, nil))
	require.False(t, r.move(Take, 3, 1, now+1, now+1+lease, nil))
}
