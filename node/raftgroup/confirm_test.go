package raftgroup

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

func TestReadsAskOnlyAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		c.startAll()
		c.read("key")
		leader := c.leader()
		var calls atomic.Int64
		var silent [6]atomic.Bool
		c.net.SetFaults(func(_, to placement.NodeID, m fabric.Method) fabric.Fault {
			if m == rpc.RaftBeat.Number {
				calls.Add(1)
			}
			return fabric.Fault{DropRequest: silent[to].Load()}
		})
		read := func(times int) time.Duration {
			began := time.Now()
			for range times {
				_, err := readOn(leader.g, "key")
				require.NoError(t, err)
			}
			return time.Since(began)
		}
		synctest.Wait()
		calls.Store(0)
		require.Zero(t, read(100))
		require.EqualValues(t, 200, calls.Load())

		for _, l := range leader.g.reads.confirmed {
			silent[l.to.Node].Store(true)
		}
		require.Equal(t, confirmPatience, read(100), "only the first read waits for them")

		silent[leader.g.reads.confirmed[0].to.Node].Store(true)
		_, err := readOn(leader.g, "key")
		require.Error(t, err, "two of five are no majority")
	})
}
