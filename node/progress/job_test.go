package progress

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var j Job
		work := func(steps int, each time.Duration, n uint64) {
			for range steps {
				time.Sleep(each)
				j.Did(n)
			}
		}
		want := func(why string, figures ...float64) {
			r := j.Report()
			require.Equal(t, figures, []float64{float64(r.Done), float64(r.Left), r.RecentRate, r.Rate}, why)
		}
		j.SetLeft(1000)
		work(100, time.Second, 1)
		work(10, time.Second, 7)
		want("it got faster", 170, 830, 7, 2)
		work(1, 2*time.Minute, 60)
		want("one long step", 230, 770, 0.5, 0.5)
		work(2, time.Millisecond, 5)
		time.Sleep(time.Minute)
		want("it stalls", 240, 760, 0, 0)
		j.SetLeft(0)
		j.SetLeft(9)
		j.Did(1)
		time.Sleep(time.Minute)
		want("another run stalls at once", 1, 8, 0, 0)
	})
}
