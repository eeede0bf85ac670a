package fill

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
)

func TestANewRowEndsOnlyTheBackoffOfASlot(t *testing.T) {
	same, newer := &placement.PG{Gen: 1}, &placement.PG{Gen: 2}
	p := Progress{Gen: 1, retryAt: time.Now().Add(time.Hour)}
	require.True(t, p.backsOff(same))
	require.False(t, p.backsOff(newer))
	p.Slot = wholeGroup
	require.True(t, p.backsOff(newer))
	p.retryAt = time.Now()
	require.False(t, p.backsOff(same))
}
