package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func throughput(t *testing.T, f *Filesystem) Throughput {
	s, err := f.Settings()
	require.NoError(t, err)
	return s.Throughput
}

// An owner may change the mode or lower the rate once a day, raise it at any time, and the operator
// may do everything.
func TestThroughputIsLoweredOnceADay(t *testing.T) {
	_, c := world()
	now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	c.now = func() time.Time { return now }
	f := create(t, c, "home", "alice")
	for _, x := range []struct {
		mode  string
		rate  float64
		owner bool
		after time.Duration
		ok    bool
	}{
		{Provisioned, 10, true, 0, true},
		{"", 20, true, time.Hour, true},
		{"", 19, true, time.Hour, false},
		{Provisioned, 20, true, 0, true},
		{Bursting, 0, true, 21 * time.Hour, false},
		{Bursting, 0, true, time.Hour, true},
		{Elastic, 0, true, 23 * time.Hour, false},
		{Elastic, 0, false, 0, true},
		{Elastic, 0, true, 0, true},
		{Bursting, 0, true, 23 * time.Hour, false},
	} {
		now = now.Add(x.after)
		before := throughput(t, f)
		err := c.SetThroughput(ctx, f, x.mode, x.rate, x.owner)
		if !x.ok {
			require.Equal(t, ReasonSoon, store.ReasonOf(err), "%+v: %v", x, err)
			require.Equal(t, before, throughput(t, f))
			continue
		}
		require.NoError(t, err, "%+v", x)
		if x.mode != "" {
			require.Equal(t, x.mode, throughput(t, f).Name())
		}
	}
}

// A filesystem that was called bursting when that meant nothing has no limit.
func TestFormerModesAreNoLimits(t *testing.T) {
	st, c := world()
	_, err := st.CreateName(ctx, store.Name{
		Kind: store.NameFilesystem, Name: "old", Owner: "alice", Attrs: append([]byte{settingsFormat}, `{"Throughput":"bursting"}`...),
	})
	require.NoError(t, err)
	f := create(t, c, "old", "alice")
	require.Zero(t, throughput(t, f))
	l, err := c.Load(ctx, f)
	require.NoError(t, err)
	require.Equal(t, &Load{}, l)
	require.NoError(t, c.SetThroughput(ctx, f, Bursting, 0, true))
	require.NotContains(t, string(f.entry.Attrs), `"Throughput"`)
	l, err = c.Load(ctx, f)
	require.NoError(t, err)
	require.EqualValues(t, 100<<20, l.Rate)
	require.InDelta(t, 2.1*(1<<40), l.Credits, 10)
	require.InDelta(t, (6 * time.Hour).Minutes(), l.Lasts.Minutes(), 15)
}
