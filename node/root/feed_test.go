package root

import (
	"encoding/binary"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestFeedKeepsOnlyTheLastChangeOfARow(t *testing.T) {
	f := newFeed()
	for epoch := range uint64(400) {
		f.add(epoch+1, []*pb.Row{{Key: []byte("settings"), Value: make([]byte, 250_000)}})
	}
	require.Less(t, f.bytes, 260_000)
	rows, now, ok, _ := f.since(1)
	require.True(t, ok)
	require.Len(t, rows, 1)
	require.EqualValues(t, 400, now)
}

// A watcher may have rows of entries that a recovery lost. No change in the feed deletes those.
func TestWatcherOfAnEarlierGenerationReadsAllRows(t *testing.T) {
	f := &fsm{feed: newFeed()}
	commit := func(epoch uint64) {
		f.Committed(0, 0, slices.Values([]raftgroup.Change{
			{Key: keyCluster, Value: []byte("row")},
			{Key: keyEpoch, Value: binary.BigEndian.AppendUint64(nil, epoch)},
		}))
	}
	const kept, lost, recovered = 5, 9, 1<<epochBits + 1
	commit(kept)
	commit(recovered)
	commit(recovered + 1)

	_, _, ok, _ := f.feed.since(lost)
	require.False(t, ok, "the changes alone would leave the lost rows in the view")

	rows, _, ok, _ := f.feed.since(recovered)
	require.True(t, ok)
	require.Len(t, rows, 1)
}

// From any epoch, a watcher either reaches the present rows or is told to read them all.
func TestFeedIsBoundedAndLosesNoChange(t *testing.T) {
	large := make([]byte, maxFeedBytes/3)
	rapid.Check(t, func(t *rapid.T) {
		f, states := newFeed(), []map[string]*pb.Row{{}}
		apply := func(state map[string]*pb.Row, rows []*pb.Row) map[string]*pb.Row {
			state = maps.Clone(state)
			for _, r := range rows {
				state[string(r.Key)] = r
				if r.Deleted {
					delete(state, string(r.Key))
				}
			}
			return state
		}
		for range 12 {
			var rows []*pb.Row
			for range rapid.IntRange(0, 3).Draw(t, "rows") {
				rows = append(rows, &pb.Row{
					Key: []byte{rapid.ByteMax(5).Draw(t, "key")}, Deleted: rapid.Bool().Draw(t, "deleted"),
					Value: large[:rapid.SampledFrom([]int{1, len(large)}).Draw(t, "size")],
				})
			}
			present := apply(states[len(states)-1], rows)
			f.add(uint64(len(states)), rows)
			require.LessOrEqual(t, f.bytes, maxFeedBytes)
			for epoch, state := range states {
				if rows, _, ok, _ := f.since(uint64(epoch)); ok {
					require.True(t, maps.Equal(present, apply(state, rows)))
				}
			}
			states = append(states, present)
		}
	})
}
