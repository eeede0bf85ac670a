package loadgen

import (
	"context"
	"errors"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRunTimesEachOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		took, err := Run(t.Context(), 7, 100, func(_ context.Context, i int) error {
			time.Sleep(time.Duration(100-i) * time.Millisecond)
			return nil
		})
		require.NoError(t, err)
		require.Equal(t, 50*time.Millisecond, took.Quantile(0.5))
		require.Equal(t, 99*time.Millisecond, took.Quantile(0.99))
		require.Zero(t, Latencies{}.Quantile(0.5))
	})
}

func TestRunEndsAtTheFirstError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failure := errors.New("failure")
		var calls atomic.Int64
		_, err := Run(t.Context(), 4, 1000, func(_ context.Context, i int) error {
			if calls.Add(1); i == 0 {
				return failure
			}
			time.Sleep(time.Second)
			return nil
		})
		require.ErrorIs(t, err, failure)
		require.LessOrEqual(t, calls.Load(), int64(4))
	})
}

func TestUsageIncludesDescendants(t *testing.T) {
	parent := exec.Command("sh", "-c", "(while :; do :; done) & wait")
	parent.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, parent.Start())
	defer func() {
		_ = syscall.Kill(-parent.Process.Pid, syscall.SIGKILL)
		_ = parent.Wait()
	}()
	require.Eventually(t, func() bool {
		u, err := ProcessUsage(parent.Process.Pid)
		return err == nil && u.CPU > 100*time.Millisecond && u.RSS > 0
	}, time.Minute, 20*time.Millisecond)

	_, err := ProcessUsage(1 << 23) // above the kernel's highest process ID
	require.ErrorContains(t, err, "process 8388608")
}
