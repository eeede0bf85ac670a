package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/table"
	scheduler "github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

// splittable lets the conformance machine's namespaces have several ranges.
type splittable struct{ storetest.Machine }

func (splittable) Split(store.Txn, []byte) error { return nil }
func (splittable) Merge(store.Txn, []byte) error { return nil }

func TestJobsFollowRangesAndOutliveNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ctx := t.Context()
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: func() []store.Machine { return []store.Machine{splittable{}} }})
		b, err := c.Node("a1").Store().CreateName(ctx, store.Name{Kind: store.NameBucket, Name: "b"})
		require.NoError(t, err)
		workers := map[string]*storetest.Worker{}
		remove := map[string]func(){}
		for _, name := range c.Names() {
			workers[name] = &storetest.Worker{}
			remove[name] = c.Node(name).Store().AddWorker(storetest.Job, workers[name])
		}
		// settled returns the one node that has the bucket, and requires it to hear of writes and of nothing else.
		settled := func(stage string) (owner string) {
			time.Sleep(30 * time.Second)
			owners := slices.DeleteFunc(slices.Clone(c.Names()), func(name string) bool { return !workers[name].Has(b) })
			require.Len(t, owners, 1, stage)
			w := workers[owners[0]]
			for _, key := range []string{"a", "z"} {
				before := w.Wakeups(b)
				require.NoError(t, storetest.Touch(ctx, c.Node(owners[0]).Store(), b.NS(), key))
				time.Sleep(7 * time.Second)
				require.Equal(t, before+1, w.Wakeups(b), "%s, key %s", stage, key)
			}
			return owners[0]
		}
		time.Sleep(2 * time.Minute) // leaders spread over the nodes
		settled("at the start")

		ranges := c.Node("a1").Ranges()
		first, _ := c.Node("a1").Root().View().RangeOf(b.NS(), nil)
		require.NoError(t, ranges.Split(ctx, b.NS(), []byte("m")))
		require.NoError(t, ranges.Move(ctx, b.NS(), []byte("m"), first.Group%3+1))
		settled("with a range in another group")
		require.NoError(t, ranges.Move(ctx, b.NS(), nil, (first.Group+1)%3+1))
		leader := settled("in another home")

		remove[leader]()
		substitute := settled("without a worker at the leader")
		c.Kill(substitute)
		settled("without that node either")
		list, err := c.Node(leader).Store().ListJobs(ctx)
		require.NoError(t, err)
		require.Equal(t, []string{substitute}, list.Silent)

		c.Restart(substitute)
		c.WaitReady()
		c.Node(leader).Store().AddWorker(storetest.Job, workers[leader])
		time.Sleep(2 * time.Minute)
		c.Kill(settled("with the leader's worker back"))
		settled("after the owner's death")
	})
}

func TestAFailingJobFindsTheNodeThatCanRunIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: func() []store.Machine { return []store.Machine{splittable{}} }})
		st := c.Node("a1").Store()
		// Only the node that a bucket is named after can do its work.
		done := map[string]*atomic.Bool{}
		var home store.NS
		for _, name := range c.Names() {
			b, err := st.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: name})
			require.NoError(t, err)
			home = b.NS()
			done[name] = &atomic.Bool{}
		}
		var failures atomic.Int64
		for _, name := range c.Names() {
			run := func(_ context.Context, r *scheduler.Run) (scheduler.Next, error) {
				if r.Resource.Name != name && !done[r.Resource.Name].Load() {
					failures.Add(1)
					return scheduler.Idle, errors.New("no route")
				}
				done[r.Resource.Name].Store(true)
				return scheduler.After(time.Hour, "more work"), nil
			}
			oneHome := func(store.Name) store.NS { return home }
			s := scheduler.Start(c.Node(name).Store(), time.Now, slog.New(slog.DiscardHandler))
			defer s.Close()
			s.Add(scheduler.Job{JobSpec: store.JobSpec{Name: "picky", Of: store.NameBucket, Namespace: oneHome}, Run: run})
		}
		time.Sleep(3 * time.Minute)
		require.GreaterOrEqual(t, failures.Load(), int64(6))
		for name, flag := range done {
			require.True(t, flag.Load(), name)
		}
		list, err := st.ListJobs(t.Context())
		require.NoError(t, err)
		require.Zero(t, list.Counts[store.JobFailing])
		require.Len(t, list.Jobs, len(done), "the substitutes have given the jobs back")
	})
}

func TestJobsWithASharedTableOrOnEveryNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ctx := t.Context()
		c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: func() []store.Machine { return []store.Machine{table.Machine{}} }})
		sharing := map[string]*storetest.Worker{}
		everywhere := map[string]*storetest.Worker{}
		for _, name := range c.Names() {
			sharing[name] = &storetest.Worker{}
			everywhere[name] = &storetest.Worker{}
			st := c.Node(name).Store()
			st.AddWorker(store.JobSpec{Name: "sharing", Of: store.NameTrails, Table: "t", Service: store.KindTable, Watches: store.AllCols}, sharing[name])
			st.AddWorker(store.JobSpec{Name: "everywhere", Of: store.NameTrails, Everywhere: true}, everywhere[name])
		}
		time.Sleep(2 * time.Minute) // leaders spread over the nodes
		st := c.Node("a1").Store()
		var resources []store.Name
		for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
			n, err := st.CreateName(ctx, store.Name{Kind: store.NameTrails, Name: name})
			require.NoError(t, err)
			resources = append(resources, n)
		}
		// woken counts the resources whose owners hear of a write to a table.
		woken := func(name string) (count int) {
			wakeups := func() []int {
				time.Sleep(30 * time.Second)
				sums := make([]int, len(resources))
				for i, n := range resources {
					for _, w := range sharing {
						sums[i] += w.Wakeups(n)
					}
				}
				return sums
			}
			before := wakeups()
			require.NoError(t, table.Open(st, name).Write(ctx, "p", table.Batch{Put: []table.Row{{Key: []byte("k"), Value: []byte("v")}}}))
			for i, after := range wakeups() {
				count += min(after-before[i], 1)
			}
			return count
		}
		require.Equal(t, len(resources), woken("t"), "the write that creates the table")
		require.Equal(t, len(resources), woken("t"))
		require.Zero(t, woken("other"))
		for _, name := range []string{"b1", "c1"} {
			c.Kill(name)
			require.Equal(t, len(resources), woken("t"), "without %s", name)
			c.Restart(name)
			c.WaitReady()
		}
		for _, n := range resources {
			require.True(t, everywhere["a1"].Has(n))
			require.Equal(t, 1, everywhere["a1"].Wakeups(n), "no failover assigns it again")
		}
	})
}
