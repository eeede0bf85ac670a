package meta

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
)

func TestOnlyEvidenceEndsATask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, network := t.Context(), fabric.NewNetwork()
		near, far := network.Join(1), network.Join(2)
		defer near.Close()
		asker, owner := NewTasks(near), NewTasks(far)

		running, finished := owner.Begin(), owner.Begin()
		owner.End(finished)
		for _, at := range []*Tasks{asker, owner} {
			require.False(t, at.Ended(ctx, running))
			require.True(t, at.Ended(ctx, finished))
		}

		network.SetFaults(func(_, _ placement.NodeID, _ fabric.Method) fabric.Fault { return fabric.Fault{DropRequest: true} })
		began := time.Now()
		require.False(t, asker.Ended(ctx, finished), "the node is silent")
		require.Equal(t, taskTimeout, time.Since(began))
		network.SetFaults(nil)

		far.Close()
		require.True(t, asker.Ended(ctx, running), "the host refuses connections")

		far = network.Join(2)
		defer far.Close()
		require.False(t, asker.Ended(ctx, running), "a released node does not serve the call")
		NewTasks(far).Begin()
		require.True(t, asker.Ended(ctx, running), "another process runs")
	})
}
