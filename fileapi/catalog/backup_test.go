package catalog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

func recoveryPoints(t *testing.T, c *Catalog, f *Filesystem) []machine.Snapshot {
	points, err := c.RecoveryPoints(ctx, f)
	require.NoError(t, err)
	return points
}

func TestRecoveryPoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = time.Minute
		st, c := world()
		home, other := create(t, c, "home", "alice"), create(t, c, "other", "alice")
		mine := "automatic-mine"
		_, err := c.Rows(home).TakeSnapshot(ctx, &machine.TakeSnapshot{Name: mine})
		require.NoError(t, err)
		for range 3 {
			p := process(st)
			p.Day = day
			go p.RunBackups(t.Context())
		}
		after := func(d time.Duration) int {
			time.Sleep(d)
			return len(recoveryPoints(t, c, home))
		}
		require.NoError(t, c.SetBackup(ctx, home, true))
		require.Equal(t, 1, after(day/2))
		require.Equal(t, BackupDays, after((BackupDays-1)*day))
		// The oldest goes with the first round after its time: that of today, or of tomorrow.
		require.Contains(t, []int{BackupDays, BackupDays + 1}, after(10*day))
		require.NoError(t, c.SetBackup(ctx, home, false))
		require.Contains(t, []int{5, 6}, after(30*day))
		require.Zero(t, after(6*day))
		require.NoError(t, c.SetBackup(ctx, home, true))
		require.Equal(t, 1, after(day/4))
		require.Empty(t, recoveryPoints(t, c, other))
		require.NoError(t, c.Rows(home).DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: mine}), "it has stayed")
	})
}

func TestRecoveryPointsOutliveAWrongClock(t *testing.T) {
	_, c := world()
	home := create(t, c, "home", "alice")
	require.NoError(t, c.SetBackup(ctx, home, true))
	for years := range 3 {
		c.now = func() time.Time { return time.Now().AddDate(years, 0, 0) }
		require.NoError(t, c.rotate(ctx, home, c.now().Format(pointName)))
	}
	require.Len(t, recoveryPoints(t, c, home), 3)
}
