package parallel

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGroupWaitsForWorkAddedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group
		g.Wait()
		work := func() { time.Sleep(2 * time.Second) }
		for range 2 {
			began := time.Now()
			g.Go(work)
			time.AfterFunc(time.Second, func() { g.Go(work) })
			go g.Wait() // the bubble fails if a second waiter stays blocked
			g.Wait()
			require.Equal(t, 3*time.Second, time.Since(began))
		}
	})
}
