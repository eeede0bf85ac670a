package remote

import (
	"encoding/binary"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A node that hangs holds a call up for 3 seconds, with whatever is under way; one whose
// command lasts is waited for, and gets it once.
func TestHangingNodeIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		c.filesystem("fs", "somebody")
		var commands atomic.Int64
		slow := &hooked{st, func() { commands.Add(1); time.Sleep(5 * time.Second) }}
		awake := make(chan struct{})
		var hangs atomic.Bool
		networks := map[string]*pipes{}
		for _, node := range []string{"first:1", "second:1"} {
			networks[node] = servePipes(t, c.config(slow), func() {
				if node == "first:1" && hangs.Load() {
					<-awake
				}
			})
		}
		defer close(awake)
		cl := c.openPipes(networks, "first:1", "second:1")

		began := time.Now()
		_, err := cl.Do(t.Context(), cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
		require.Equal(t, 5*time.Second, time.Since(began))
		require.EqualValues(t, 1, commands.Load())

		hangs.Store(true)
		began = time.Now()
		got, err := cl.Ask(t.Context(), cl.NS(), []byte("k"), get("k"))
		require.NoError(t, err)
		require.EqualValues(t, 1, binary.BigEndian.Uint64(got))
		require.LessOrEqual(t, time.Since(began), 3*time.Second)
	})
}
