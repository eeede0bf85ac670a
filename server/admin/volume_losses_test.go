package admin

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
)

func TestScanOfVolumesHoldsForOneStateOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lossScanner
		defer l.stop()
		scans := 0
		calm := func(context.Context) (health.VolumeLosses, bool, error) {
			scans++
			return health.VolumeLosses{}, true, nil
		}
		for range 5 {
			require.False(t, l.get(t.Context(), "all up", calm).Unknown)
			time.Sleep(time.Minute)
		}
		require.Equal(t, 1, scans, "an idle cluster is not scanned for each status")

		failing := func(context.Context) (health.VolumeLosses, bool, error) {
			return health.VolumeLosses{}, false, errors.New("no quorum")
		}
		require.True(t, l.get(t.Context(), "a1 down", failing).Unknown)

		found := health.VolumeLosses{Unowned: []string{"vol-1"}}
		slow := func(context.Context) (health.VolumeLosses, bool, error) {
			time.Sleep(3 * lossWait)
			return found, false, nil
		}
		require.True(t, l.get(t.Context(), "a1 down", slow).Unknown)
		time.Sleep(3 * lossWait)
		require.Equal(t, found, l.get(t.Context(), "a1 down", slow))
	})
}
