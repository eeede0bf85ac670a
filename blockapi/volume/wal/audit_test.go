package wal

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store/memstore"
)

// The status counts all three replicas, so after the loss of any one the other two must do.
func TestIdleLogLeavesAReplicaThatLostPower(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.PowerOff(3)
		time.Sleep(2 * restsAfter)
		e.journals.Start(3)
		time.Sleep(3 * vacateEvery)

		stop(l)
		e.journals.Kill(1)
		_, replayed := e.open()
		require.Equal(t, []byte{1}, replayed)
	}, 1, 1, 1)
}

func TestLogAtRestAsksNothing(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		time.Sleep(2 * restsAfter)
		var calls atomic.Int32
		e.journals.SetFaults(func(uint32, string) memstore.JournalFault {
			calls.Add(1)
			return memstore.JournalFault{}
		})
		time.Sleep(time.Minute)
		require.Zero(t, calls.Load())
	}, 1, 1, 1)
}
