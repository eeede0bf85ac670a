package root

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestNodeThatDiedWithTheLeaderIsPresumedDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var live Live
		require.Equal(t, Unknown, live.Presumed(2))
		leader := newBeats()
		beat := func() { live.Set(leader.take(&pb.HeartbeatRequest{Node: 1}, "", 7, time.Now()), time.Now()) }
		beat()
		require.Equal(t, Unknown, live.Presumed(2))
		time.Sleep(suspectAfter + time.Second)
		beat()
		require.Equal(t, Suspect, live.Presumed(2))
		time.Sleep(downAfter)
		require.Equal(t, Suspect, live.Presumed(2), "the leader may have heard from it since")
		beat()
		require.Equal(t, Down, live.Presumed(2))
		require.Equal(t, Up, live.Presumed(1))
	})
}
