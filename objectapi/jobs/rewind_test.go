package jobs

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
)

// A job that was left due years from now, as after a rewind, runs again under a new runner.
func TestFarOffJobRunsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCell(t)
		var runs atomic.Int32
		for want := range int32(2) {
			c.runner(nil, func(context.Context, *bucket.Bucket, *Turn) (time.Duration, error) {
				runs.Add(1)
				return 1000 * 24 * time.Hour, nil
			})
			time.Sleep(10 * time.Minute)
			require.Equal(t, want+1, runs.Load())
		}
	})
}
