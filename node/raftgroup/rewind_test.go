package raftgroup

import (
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// After a rewind, a replica that restarts forgets the same clients as one that does not.
func TestRewindKeepsRepliesInOrder(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	require.NoError(t, err)
	defer db.Close()
	b := db.NewIndexedBatch()
	defer b.Close()
	live, err := loadDedupe(b, 1)
	require.NoError(t, err)
	const now, day = store.Time(1e12), store.Time(24 * 3600_000)
	require.NoError(t, live.record(b, now+2*day, &Command{Client: 1, Seq: 1}, []byte("first")))
	f, pos := &fsm{dedupe: live}, position{time: now + 2*day}
	require.NoError(t, f.applyRewind(b, nil, &pos, (&Rewind{To: now}).encode()))
	require.NoError(t, f.applyRewind(b, nil, &pos, (&Rewind{To: now - 5}).encode()))
	require.Equal(t, now, pos.time, "the second rewind was overtaken by the first")
	require.NoError(t, live.record(b, now+1, &Command{Client: 2, Seq: 1}, nil))

	restarted, err := loadDedupe(b, 1)
	require.NoError(t, err)
	for _, d := range []*dedupe{live, restarted} {
		first, reply, err := d.first(b, &Command{Client: 1, Seq: 1})
		require.NoError(t, err)
		require.False(t, first)
		require.Equal(t, "first", string(reply))
	}
	for _, d := range []*dedupe{live, restarted} {
		require.NoError(t, d.expire(b, now+day+1))
		require.NotContains(t, d.clients, uint64(1))
		require.Contains(t, d.clients, uint64(2))
	}
}
