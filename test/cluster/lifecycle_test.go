package cluster

import (
	"flag"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/node/local"
	s3bucket "github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	object "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

var lifecycleKeys = flag.Int("lifecycle-keys", 2500, "keys in the bucket of TestLifecyclePass")

// TestLifecyclePass has many keys expire after 30 days, on a clock that it puts forward: a pass
// on the day before finds nothing due, and one behind the midnight leaves nothing.
// `make bench` runs it with a million and shows the rates.
func TestLifecyclePass(t *testing.T) {
	ctx, keys := t.Context(), int64(*lifecycleKeys)
	var days atomic.Int64
	clock := func() time.Time { return time.Now().UTC().AddDate(0, 0, int(days.Load())) }
	cell, err := local.Open(ctx, local.Config{
		Dir: t.TempDir(), Layout: local.Layout{Zones: 3, Nodes: 2}, Machines: []store.Machine{object.New()}, Logger: slog.New(slog.DiscardHandler),
		Clock: clock,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cell.Close()) })
	require.NoError(t, cell.WaitReady(ctx))
	st := cell.Store()
	g, err := s3api.New(s3api.Config{Store: st, IAM: iam.New(st, [32]byte{}), Keys: sse.New(st, [32]byte{}), Now: clock})
	require.NoError(t, err)
	t.Cleanup(g.Close)
	name, err := st.CreateName(ctx, store.Name{Kind: store.NameBucket, Name: "many", Owner: "owner"})
	require.NoError(t, err)
	b, err := s3bucket.Open(name)
	require.NoError(t, err)
	report := func(what string, took time.Duration) {
		t.Logf("lifecycle: %-20s %d keys in %.1f s, %.0f a second", what, keys, took.Seconds(), float64(keys)/took.Seconds())
	}

	began, rows := time.Now(), object.NewClient(st)
	fillBucket(t, rows, b.NS(), keys)
	report("filling", time.Since(began))

	_, err = g.Lifecycle().Buckets.Update(ctx, b, func(_ *s3bucket.Bucket, docs *s3bucket.Docs) error {
		docs[s3bucket.FieldLifecycle] = []byte("<LifecycleConfiguration><Rule><ID>all</ID><Filter/><Status>Enabled</Status>" +
			"<Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>")
		return nil
	})
	require.NoError(t, err)

	days.Store(29)
	kept := pass(t, g.Lifecycle(), b)
	require.Equal(t, lifecycle.Tally{Examined: keys}, kept.Tally)
	report("a pass, nothing due", kept.Ended.Sub(kept.Began))

	days.Store(31)
	began = time.Now() // the pass of that midnight may come before the one that is asked for
	pass(t, g.Lifecycle(), b)
	report("a pass, all expire", time.Since(began))
	left, err := rows.List(ctx, b.NS(), object.List{Max: 1})
	require.NoError(t, err)
	require.Empty(t, left.Entries)
}

// fillBucket puts objects whose bytes are in their rows, by enough writers to fill Raft's entries.
func fillBucket(t *testing.T, rows *object.Client, ns store.NS, keys int64) {
	const writers = 512
	put := &object.Put{Meta: object.Meta{ContentType: "text/plain", Owner: "owner"}, Body: object.Body{Inline: make([]byte, 100)}, Size: 100}
	g, ctx := errgroup.WithContext(t.Context())
	for first := range int64(writers) {
		g.Go(func() (err error) {
			for i := first; i < keys && err == nil; i += writers {
				_, err = rows.Put(ctx, ns, fmt.Sprintf("logs/%04d/%08d.log", i/1000, i), put)
			}
			return err
		})
	}
	require.NoError(t, g.Wait())
}

// pass asks for one, and returns it when it has ended.
func pass(t *testing.T, w *lifecycle.Worker, b *s3bucket.Bucket) *lifecycle.Pass {
	asked, err := w.Ask(t.Context(), b.Name)
	require.NoError(t, err)
	var s *lifecycle.Status
	require.Eventually(t, func() bool {
		s, err = w.Status(t.Context(), b.Name)
		return err == nil && s.Last != nil && s.Last.Asked >= asked
	}, 3*time.Minute+time.Duration(*lifecycleKeys)*time.Millisecond, 50*time.Millisecond)
	return s.Last
}
