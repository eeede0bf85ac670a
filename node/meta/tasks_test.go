package meta

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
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
			require.Equal(t, store.TaskRunning, at.State(ctx, running))
			require.Equal(t, store.TaskEnded, at.State(ctx, finished))
		}
		require.Equal(t, store.TaskRunning, asker.State(ctx, 0x9e3779b97f4a7c15), "the number of a released node")

		network.SetFaults(func(_, _ placement.NodeID, _ fabric.Method) fabric.Fault { return fabric.Fault{DropRequest: true} })
		began := time.Now()
		require.Equal(t, store.TaskSilent, asker.State(ctx, finished))
		require.Equal(t, taskTimeout, time.Since(began))
		network.SetFaults(nil)

		far.Close()
		require.Equal(t, store.TaskEnded, asker.State(ctx, running), "the host refuses connections")

		far = network.Join(2)
		defer far.Close()
		require.Equal(t, store.TaskSilent, asker.State(ctx, running), "the node does not serve the call")
		NewTasks(far).Begin()
		require.Equal(t, store.TaskEnded, asker.State(ctx, running), "another process runs")
	})
}

func TestTasksOfNodesThatJoinedAfterARecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := fabric.NewNetwork()
		first := network.Join(1)
		defer first.Close()
		asker := NewTasks(first)
		for _, era := range []store.Era{1, 255} {
			joined := network.Join(placement.NodeID(era.First() + 1))
			defer joined.Close()
			owner := NewTasks(joined)

			task := owner.Begin()
			require.Equal(t, store.TaskRunning, asker.State(t.Context(), task))
			owner.End(task)
			require.Equal(t, store.TaskEnded, asker.State(t.Context(), task))
		}
	})
}

func TestCleanupOutlivesItsRequestAndEndsWithTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := fabric.NewNetwork().Join(1)
		defer node.Close()
		tasks := NewTasks(node)
		request, reply := context.WithCancel(capacity.WithReserve(t.Context()))
		var ended atomic.Bool
		tasks.Background(request, func(ctx context.Context) {
			assert.True(t, capacity.UsesReserve(ctx))
			<-ctx.Done()
			time.Sleep(time.Second)
			ended.Store(true)
		})
		reply()
		time.Sleep(time.Minute)
		require.False(t, ended.Load())

		tasks.Close()
		require.True(t, ended.Load())
		tasks.Background(t.Context(), func(context.Context) { t.Error("a cleanup began after Close") })
		synctest.Wait()
	})
}
