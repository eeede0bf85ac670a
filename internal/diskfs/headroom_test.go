package diskfs

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestHeadroomRemembersAShortage(t *testing.T) {
	limitDescriptors(t, 64)
	synctest.Test(t, func(t *testing.T) {
		var h Headroom
		require.False(t, h.Low())

		var taken []*os.File
		for f, err := os.Open(os.DevNull); err == nil; f, err = os.Open(os.DevNull) {
			t.Cleanup(func() { f.Close() })
			taken = append(taken, f)
		}
		for _, f := range taken[:spareDescriptors] {
			time.Sleep(shortageMemory)
			require.True(t, h.Low())
			require.NoError(t, f.Close())
		}
		time.Sleep(shortageMemory / 2)
		require.True(t, h.Low(), "there is room again, but only for a moment so far")
		time.Sleep(shortageMemory / 2)
		require.False(t, h.Low())
	})
}
