package idlegc

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var garbage []byte

func TestLoadEndsThePostponement(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	live := make([]byte, 32<<20)
	runtime.GC()
	limit := debug.SetMemoryLimit(-1)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		postpone(t.Context())
	}()
	for read("/gc/gogc:percent") >= 0 {
		time.Sleep(time.Millisecond)
	}
	require.InEpsilon(t, 2*len(live), read("/gc/heap/goal:bytes"), 0.5, "the heap may grow as far as before")
	for done := false; !done; {
		garbage = make([]byte, 1<<20)
		select {
		case <-ended:
			done = true
		case <-time.After(time.Millisecond):
		}
	}
	require.EqualValues(t, 100, read("/gc/gogc:percent"))
	require.Equal(t, limit, debug.SetMemoryLimit(-1))
	runtime.KeepAlive(live)
}
