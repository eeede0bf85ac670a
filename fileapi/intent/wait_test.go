package intent

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestInterruptedWaitCountsOnlyAgainstASilentNode(t *testing.T) {
	for state, want := range map[store.TaskState]time.Duration{store.TaskRunning: time.Second, store.TaskSilent: 3 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			var w waits
			slow, other := id{1, 1}, id{2, 2}
			w.meet(slow).state = state
			time.Sleep(2 * time.Second)
			w.meet(other)
			w.meet(slow)
			time.Sleep(time.Second)
			require.Equal(t, want, w.waitedFor(w.meet(slow)))
		})
	}
}
