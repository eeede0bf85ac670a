package meta

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// agreed is a cluster clock that shows the bench's time.
type agreed struct{ b *bench }

func (a agreed) Stamp(context.Context) (time.Time, error) { return time.UnixMilli(a.b.now.Load()), nil }

func (a agreed) Confirm(context.Context) (time.Time, bool) {
	return time.UnixMilli(a.b.now.Load()), true
}

func newRewindingBench(t *testing.T) *bench {
	return newBench(t, func(b *bench, o *raftgroup.Options) { o.Cluster = agreed{b} })
}

// Invariant 3: a rewind lets new blobs in, and none that was declared dead or let go.
func TestRewindKeepsTheFenceClosed(t *testing.T) {
	b := newRewindingBench(t)
	orphan, freed := b.blob(1), b.blob(2)
	require.NoError(t, b.refer("k", freed, 0))
	b.advance(time.Hour)
	later := b.blob(3)
	b.advance(47 * time.Hour)
	require.NoError(t, b.run(opUnref, "k", nil))
	for _, blob := range []store.BlobID{orphan, later} {
		dead, _ := b.resolve("k", blob)
		require.True(t, dead)
	}

	b.advance(-48 * time.Hour)
	require.True(t, b.g.Ahead())
	for round := range 2 {
		for _, blob := range []store.BlobID{orphan, freed, later} {
			require.True(t, store.Is(b.refer("l", blob, 0), store.KindTooOld), "blob %s", blob)
		}
		require.EqualValues(t, b.now.Load(), b.g.Time())
		b.advance(2 * time.Second)
		require.NoError(t, b.refer("m", b.blob(uint32(10+round)), 0))

		replica, err := b.srv.group(benchGroup)
		require.NoError(t, err)
		restarted := newFSM(replica.machines)
		require.NoError(t, restarted.Restored(b.rows()))
		require.Equal(t, replica.rewound, restarted.rewound)
	}
}

// Blobs that were queued while the group was ahead wait the grace period, not for days.
func TestRewindRedatesDeletions(t *testing.T) {
	b := newRewindingBench(t)
	blob := b.blob(1)
	require.NoError(t, b.refer("k", blob, 0))
	b.advance(48 * time.Hour)
	require.NoError(t, b.run(opUnref, "k", nil))
	b.advance(-48 * time.Hour)
	require.Eventually(t, func() bool { return !b.g.Ahead() }, time.Minute, 10*time.Millisecond, "an idle group is rewound too")
	require.Equal(t, []Deletion{{Due: blob.Created() + graceSeconds, Blob: blob, Bytes: 7}}, b.queued())
}
