package sources

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestHistoryOfLoadAndSpace(t *testing.T) {
	ctx, store, now := t.Context(), memstore.New(table.Machine{}), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	users, db := iam.New(store, [32]byte{}), metric.Open(store, func() time.Time { return now })
	require.NoError(t, users.EnsureRoot(ctx, "root", "the secret"))
	report := func(source monitor.Source) {
		require.NoError(t, source(ctx, func(owner string, p metric.Point) {
			p.Time = now
			_, err := db.Add(ctx, db.NewReport(owner, []metric.Point{p}))
			require.NoError(t, err)
		}))
	}
	history := func() *client.History {
		h, err := History(ctx, db, users, now, time.Hour)
		require.NoError(t, err)
		return h
	}

	used := 0.0
	space := Space(store, users, func(context.Context) (float64, float64, error) { return used, 1000 - used, nil })
	for range 4 {
		require.Nil(t, history().FullAt)
		used += 100
		report(space.Measure)
		now = now.Add(time.Hour)
	}
	require.WithinDuration(t, now.Add(5*time.Hour), *history().FullAt, time.Second)

	// Two processes count, and the first is slower in its second minute.
	var counters [2]client.ServiceLoad
	var sources [2]monitor.Source
	for i := range sources {
		sources[i] = Load(users, func(context.Context) (client.NodeLoad, error) {
			return client.NodeLoad{Services: map[string]client.ServiceLoad{"s3": counters[i]}}, nil
		})
	}
	count := func(requests, fast, failed uint64) client.ServiceLoad {
		return client.ServiceLoad{Requests: requests, Errors: failed, SentBytes: 10 * requests, Latency: []client.LatencyBucket{{AtMost: 1, Requests: fast}, {AtMost: 2, Requests: requests}}}
	}
	start := now
	for _, counters = range [][2]client.ServiceLoad{{count(100, 100, 0), count(100, 100, 1)}, {count(200, 100, 3), count(100, 100, 1)}, {count(200, 100, 3), count(100, 100, 1)}} {
		report(sources[0])
		report(sources[1])
		now = now.Add(time.Minute)
	}
	require.Equal(t, map[string][]client.LoadPoint{"s3": {
		{At: start, Requests: 200, Errors: 1, Bytes: 2000, P99: 0.99},
		{At: start.Add(time.Minute), Requests: 100, Errors: 3, Bytes: 1000, P99: 1.99},
	}}, history().Services)
}

func TestShrinkingUseNeverFills(t *testing.T) {
	var points []client.SpacePoint
	for i := range 10 {
		points = append(points, client.SpacePoint{At: time.Unix(int64(i)*3600, 0), Used: float64(100 - i), Writable: 1})
	}
	require.Nil(t, fullAt(points))
}
