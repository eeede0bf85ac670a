package worker

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
)

// A scan that fails is done again; one that succeeds says nothing of what came of
// age while it ran.
func TestScanCountsFromItsBeginning(t *testing.T) {
	now := time.Now()
	w := &Worker{cfg: Config{Clock: func() time.Time { return now }}, scans: map[placement.PGID]time.Time{}}
	scans := 0
	scan := func(lasts time.Duration, err error) {
		require.ErrorIs(t, w.daily(1, func() error { scans++; now = now.Add(lasts); return err }), err)
	}
	scan(0, errors.ErrUnsupported)
	scan(25*time.Hour, nil)
	scan(time.Minute, nil)
	require.Equal(t, 3, scans)
	now = now.Add(23 * time.Hour)
	scan(0, nil)
	require.Equal(t, 3, scans, "a day has not passed")
}

func TestFailedPassIsRepeatedSooner(t *testing.T) {
	var second int64
	var ran []int64
	w := &Worker{cfg: Config{Clock: func() time.Time { return time.Unix(second, 0) }}}
	tick := w.paced(func(context.Context) bool { ran = append(ran, second); return len(ran) == 3 })
	for second = range int64(1250) {
		tick(t.Context())
	}
	require.Equal(t, []int64{600, 610, 630, 1230, 1240}, ran)
}
