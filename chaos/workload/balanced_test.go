package workload

import (
	"syscall"
	"testing"
	"time"

	sdkretry "github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/stretchr/testify/require"
)

func TestRetriedCallPausesForTheMeanOfTheSDK(t *testing.T) {
	const samples = 10_000
	var call RetriedCall
	random := sdkretry.NewExponentialJitterBackoff(sdkretry.DefaultMaxBackoff)
	for attempt := 1; attempt < sdkretry.DefaultMaxAttempts; attempt++ {
		var sum time.Duration
		for range samples {
			pause, err := random.BackoffDelay(attempt, syscall.ECONNRESET)
			require.NoError(t, err)
			sum += pause
		}
		pause, err := call.BackoffDelay(attempt, syscall.ECONNRESET)
		require.NoError(t, err)
		require.InEpsilon(t, float64(sum/samples), float64(pause), 0.05)
	}
	require.Contains(t, call.String(), "connection reset")
}
