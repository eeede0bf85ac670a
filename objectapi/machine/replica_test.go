package machine

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

var replicates = Rules{Gen: 1, Versioning: Enabled, Replicates: true}

// RP-7: copies that are sent the same things end the same, whatever the order and however often.
func TestReplicasConvergeInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type message struct {
			origin Origin
			tag    string // empty: the version itself, which is a marker if its time is odd
		}
		var versions, changes []message
		for range rapid.IntRange(1, 5).Draw(t, "versions") {
			at := store.Time(rapid.IntRange(1, 6).Draw(t, "time"))
			o := Origin{Version: makeVersion(at, 0), Modified: at}
			versions = append(versions, message{origin: o})
			for range rapid.IntRange(0, 3).Draw(t, "changes") {
				o.Revised.Tags = store.Time(rapid.IntRange(1, 3).Draw(t, "revision"))
				changes = append(changes, message{o, rapid.SampledFrom([]string{"a", "b"}).Draw(t, "tag")})
			}
		}
		receive := func() (*VersionsPage, error) {
			e := newEnv(t, 1)
			for _, m := range slices.Concat(rapid.Permutation(versions).Draw(t, "order"), rapid.Permutation(changes).Draw(t, "order")) {
				var err error
				switch c := e.c.Under(replicates, Cause{Origin: &m.origin}); {
				case m.origin.Modified%2 == 1:
					m.origin.Revised = Revisions{}
					_, err = c.Delete(ctx, e.ns, "k", Removal{})
				case m.tag == "":
					_, err = c.Put(ctx, e.ns, "k", e.object("k", "data"))
				default:
					_, err = c.Update(ctx, e.ns, "k", &Update{Of: m.origin.Version, Set: AttrTags, Meta: Meta{Tags: []Pair{{"t", m.tag}}}, Tell: TagsSet})
				}
				if err != nil {
					requireFails(t, err, store.KindPrecondition, ReasonReplicated)
				}
			}
			further, _, err := e.c.Outbox(ctx, e.ns, Replication, nil, 1)
			require.NoError(t, err)
			require.Empty(t, further, "nothing goes round")
			return e.c.ListVersions(ctx, e.ns, ListVersions{List: List{Max: MaxPage}})
		}
		one, err := receive()
		require.NoError(t, err)
		other, err := receive()
		require.NoError(t, err)
		require.Equal(t, one, other)
		require.True(t, slices.IsSortedFunc(one.Entries, func(a, b Version) int { return b.Version.Compare(a.Version) }))
	})
}

// RP-3.
func TestVersionIsCompletedByItsLastShipmentOnly(t *testing.T) {
	e := newEnv(t, 1)
	e.c = e.c.Under(replicates, Cause{})
	v := e.put("k", "data").Version
	dispatch := func(data bool) {
		require.NoError(t, e.c.Dispatch(ctx, e.ns, &Dispatch{Key: "k", Version: v, Data: data, Routes: []Route{{To: 1}, {To: 3}}}))
	}
	// read reads what there is to send to a destination, and returns what settles it.
	read := func(to Destination) func(Outcome) string {
		all, err := e.c.Shipments(ctx, e.ns, "k", to)
		require.NoError(t, err)
		require.Len(t, all, 1)
		sent, err := e.c.Head(ctx, e.ns, "k")
		require.NoError(t, err)
		return func(o Outcome) string {
			require.NoError(t, e.c.Settle(ctx, e.ns, &Settlement{Shipment: all[0], Outcome: o, Revised: sent.Revised}))
			now, err := e.c.Head(ctx, e.ns, "k")
			require.NoError(t, err)
			return now.Replication
		}
	}
	dispatch(true)
	require.Equal(t, Pending, read(1)(Delivered))
	settle := read(3)
	_, err := e.c.Update(ctx, e.ns, "k", &Update{Set: AttrTags, Meta: Meta{Tags: []Pair{{"t", "v"}}}, Tell: TagsSet})
	require.NoError(t, err)
	require.Equal(t, Pending, settle(Delivered), "it has changed on the way")
	settle = read(3)
	dispatch(true)
	require.Equal(t, Pending, read(1)(Delivered))
	require.Equal(t, Pending, settle(Delivered), "the data was asked for meanwhile")
	settle = read(3)
	dispatch(true)
	require.Equal(t, Pending, read(1)(Delivered))
	require.Equal(t, Pending, settle(Delivered), "and asked for again")
	require.Equal(t, Completed, read(3)(Delivered))

	dispatch(false)
	require.Equal(t, Failed, read(1)(Refused))
	require.Equal(t, Failed, read(3)(Delivered))
}

func TestBacklogIsReadAcrossPagesAndRanges(t *testing.T) {
	e := newEnv(t, 1)
	e.c = e.c.Under(replicates, Cause{})
	const n = 2*MaxShipments + 1
	for i := range n {
		key := fmt.Sprint(i % 7)
		x := &Dispatch{Key: key, Version: e.put(key, "ab").Version, Data: true, Since: store.Time(100 + i), Routes: []Route{{To: 1}, {To: 3}}}
		require.NoError(t, e.c.Dispatch(ctx, e.ns, x))
	}
	e.s.Split(e.ns, []byte("5"))
	var sum Backlog
	for from := (&Position{}); from != nil; {
		b, err := e.c.Backlog(ctx, e.ns, BacklogQuery{From: *from, To: 3})
		require.NoError(t, err)
		for _, l := range b.Lags {
			sum.Add(l)
		}
		sum.Shipments, from = append(sum.Shipments, b.Shipments...), b.Next
	}
	require.Equal(t, []Lag{{1, n, 2 * n, 100}, {3, n, 2 * n, 100}}, sum.Lags)
	require.Len(t, sum.Shipments, n)
}
