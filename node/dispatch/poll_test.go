package dispatch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestAnOldLeaderWakesLazyJobsOnceAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p poller
		woken := 0
		for range 150 * time.Minute / oldLeaderGap {
			if p.wakesLazy(&pb.DispatchPollReply{Missed: true}) {
				woken++
			}
			time.Sleep(oldLeaderGap)
		}
		require.Equal(t, 3, woken)
		require.True(t, p.wakesLazy(&pb.DispatchPollReply{Missed: true, Token: 1}), "an upgraded leader reports a gap only once")
	})
}
