package lifecycle

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/calendar"
)

// A pass that was scheduled while group time was ahead runs at the next real midnight.
func TestScheduleAfterRewind(t *testing.T) {
	const day = calendar.Day(24 * time.Hour)
	now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	var p Progress
	require.False(t, p.schedule(1, 0, now.AddDate(3, 0, 0), day))
	require.False(t, p.schedule(1, 0, now, day))
	require.True(t, p.schedule(1, 0, day.Next(now), day))
}
