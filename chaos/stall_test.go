package chaos

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyWorkWithoutProgressIsStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		progress := make(chan struct{})
		err := untilStalled(time.Minute, progress, func() error {
			for range 5 {
				time.Sleep(50 * time.Second)
				progress <- struct{}{}
			}
			return io.EOF
		})
		require.ErrorIs(t, err, io.EOF)

		stuck := make(chan error)
		defer close(stuck)
		err = untilStalled(time.Minute, progress, func() error { return <-stuck })
		require.ErrorIs(t, err, errStalled)
	})
}
