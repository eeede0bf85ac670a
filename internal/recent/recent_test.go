package recent

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
)

func TestCallersWaitOnlyWhileThatIsQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v Value[int]
		defer v.Stop()
		var runs int
		var failure error
		get := func(takes time.Duration) (n int, waited time.Duration, err error) {
			began := time.Now()
			n, err = v.Get(t.Context(), func(ctx context.Context) (int, error) {
				runs++
				return runs, errors.Join(retry.Sleep(ctx, takes), failure)
			})
			synctest.Wait()
			return n, time.Since(began), err
		}
		expect := func(takes time.Duration, n int, waited time.Duration) {
			t.Helper()
			got, took, err := get(takes)
			require.Equal(t, []any{n, waited, nil}, []any{got, took, err})
		}
		const quick, long = time.Millisecond, 10 * time.Second
		expect(quick, 1, quick)
		expect(long, 2, long)
		expect(long, 2, 0)
		require.Equal(t, 2, runs, "it rests")

		time.Sleep(rest * long)
		expect(quick, 2, 0)
		time.Sleep(2 * quick)
		expect(quick, 4, quick)

		expect(long, 5, long)
		time.Sleep(rest * long)
		failure = errors.New("failed")
		expect(quick, 5, 0)
		time.Sleep(2 * quick)
		_, _, err := get(quick)
		require.ErrorIs(t, err, failure)
	})
}
