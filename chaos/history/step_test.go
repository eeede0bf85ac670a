package history

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitedIsTheLongestCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sleep := func(d time.Duration) func() error { return func() error { time.Sleep(d); return nil } }
		log := NewLog()
		single := log.Record(Op{}, func(*Op) error { return sleep(3 * time.Second)() })
		require.Equal(t, 3*time.Second, single.Waited().Round(time.Millisecond))

		several := log.Record(Op{}, func(op *Op) error {
			require.NoError(t, op.Step(sleep(3*time.Second)))
			return op.Step(sleep(time.Second))
		})
		require.Equal(t, 3*time.Second, several.Waited())
	})
}
