package volume

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/fnv"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// The cluster and the filesystem of these tests.
const (
	testRoom    = 64 << 20
	testReserve = 12 << 20
	testShare   = testReserve / 2
	bulkBytes   = 1 << 20

	journalAt  = 512 << 20
	metadataAt = 768 << 20
	smallAt    = 900 << 20
	testUUID   = "0123456789abcdef"
)

// metered is a store with testRoom and testReserve. A blob takes space until its last page is dead.
type metered struct {
	store.Store
	e           *env
	reclaimable atomic.Uint64
}

func (m *metered) Space(ctx context.Context, _ store.NS, _ capacity.Freshness) capacity.Space {
	ctx = context.WithoutCancel(ctx)
	volumes, err := m.e.rows.Volumes(ctx, m.e.ns, 0, machine.MaxPage)
	require.NoError(m.e.t, err)
	sparse, err := m.e.rows.Sparse(ctx, m.e.ns, store.BlobID{}, 100, machine.MaxPage)
	require.NoError(m.e.t, err)
	room := int64(testRoom)
	for _, v := range volumes.Volumes {
		room -= v.Used()
	}
	for _, b := range sparse.Blobs {
		room -= int64(b.Ref.Len)
		for _, live := range b.Pages {
			room += int64(live.Pages) * machine.PageSize
		}
	}
	return capacity.Space{
		Known: true, Short: true, Writable: uint64(max(room, 0)), Reclaimable: m.reclaimable.Load(),
		WithReserve: uint64(max(room+testReserve, 0)), Reserve: testReserve,
	}
}

// filler is a volume with an XFS superblock that has filled its cluster.
type filler struct {
	*env
	meter *metered
	v     *Volume
	// Where each kind of write goes on:
	bulk, small, journal, metadata int64
}

func onFullCluster(t *testing.T, test func(*testing.T, *filler)) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		f := &filler{env: e, meter: &metered{Store: e.store, e: e}, bulk: bulkBytes, small: smallAt, journal: journalAt, metadata: metadataAt}
		f.attach(e.create(1))
		defer func() { require.NoError(t, f.v.Close(ctx)) }()
		super := make([]byte, bulkBytes)
		copy(super[4096:], fill(bulkBytes, 1))
		copy(super, "XFSB")
		copy(super[32:], testUUID)
		binary.BigEndian.PutUint32(super[4:], 4096)
		binary.BigEndian.PutUint64(super[48:], journalAt/4096)
		binary.BigEndian.PutUint32(super[96:], 16384)
		super[124] = 30
		require.NoError(t, write(f.v, 0, super, false))
		f.untilRejected(f.writeBulk)
		require.EqualValues(t, testReserve, f.left(), "bulk writes leave the reserve alone")
		test(t, f)
	})
}

func (f *filler) attach(b machine.Branch) {
	cfg := f.config()
	cfg.Store = f.meter
	v, err := Open(ctx, cfg, f.ns, b, false)
	require.NoError(f.t, err)
	f.v = v
}

func (f *filler) reattach() {
	require.NoError(f.t, f.v.Close(ctx))
	f.attach(f.v.branch)
}

func (f *filler) left() int64 {
	require.NoError(f.t, f.v.flushTo(ctx, f.v.log.Last()))
	time.Sleep(time.Second) // for the compaction that follows
	return int64(f.meter.Space(ctx, f.ns, capacity.Current).WithReserve)
}

func (f *filler) extend(at *int64, p []byte) error {
	err := write(f.v, *at, p, false)
	if err == nil {
		*at += int64(len(p))
	}
	return err
}

func (f *filler) writeBulk() error    { return f.extend(&f.bulk, fill(bulkBytes, 1)) }
func (f *filler) writeSmall() error   { return f.extend(&f.small, fill(64<<10, 2)) }
func (f *filler) writeJournal() error { return f.extend(&f.journal, fill(256<<10, 3)) }

func (f *filler) writeMetadata() error {
	return f.extend(&f.metadata, bytes.Repeat([]byte(testUUID), 256<<10/len(testUUID)))
}

// untilRejected returns how many writes succeeded.
func (f *filler) untilRejected(write func() error) int {
	for n := 0; ; n++ {
		if err := write(); err != nil {
			require.Equal(f.t, store.KindNoSpace, store.KindOf(err), "%v", err)
			return n
		}
		require.Less(f.t, n, 1000)
	}
}

func TestReconnectingGainsNoReserve(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		require.Positive(t, f.untilRejected(f.writeSmall))
		for range 20 {
			f.reattach()
			require.Zero(t, f.untilRejected(f.writeBulk))
			require.Zero(t, f.untilRejected(f.writeSmall))
		}
		require.NoError(t, f.writeJournal())
		require.NoError(t, f.writeMetadata())

		require.NoError(t, f.v.Trim(ctx, bulkBytes, 32<<20, true))
		require.Positive(t, f.untilRejected(f.writeBulk))
		require.GreaterOrEqual(t, f.untilRejected(f.writeSmall), testShare/8/(64<<10), "room renews the share")
	})
}

// Each owner counts anew, and so does each of many volumes.
func TestDataLeavesReserveForJournals(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		for f.untilRejected(f.writeSmall) > 0 {
			f.cache.reserve.reset()
		}
		require.GreaterOrEqual(t, f.left(), int64(testReserve*3/8))
		require.NoError(t, write(f.v, bulkBytes, fill(bulkBytes, 4), false))
		require.NoError(t, f.writeJournal())
		require.NoError(t, f.writeMetadata())
	})
}

func TestGrowingMetadataLeavesRoomToMountAgain(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		commits := f.untilRejected(f.writeJournal)
		require.Positive(t, commits)
		f.reattach()
		for range 3 * commits {
			require.NoError(t, f.writeMetadata(), "the replay")
		}
		require.NoError(t, f.writeJournal(), "the deletion")

		for range 20 {
			f.reattach()
			f.untilRejected(f.writeJournal)
			f.untilRejected(f.writeMetadata)
		}
		require.GreaterOrEqual(t, f.left(), int64(testReserve-testShare))
	})
}

func TestAJournalStopsWhileTheReserveCanReplayIt(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		for f.untilRejected(f.writeSmall) > 0 {
			f.cache.reserve.reset()
		}
		for range 3 * f.untilRejected(f.writeJournal) {
			require.NoError(t, f.writeMetadata(), "the replay")
		}
		require.NoError(t, f.writeJournal(), "the deletion")
	})
}

// Scattered overwrites use up the reserve before any blob is sparse.
func TestOverwritesOnAFullClusterNeverFail(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		const size = 64 << 10
		blocks := rand.New(rand.NewPCG(1, 2)).Perm((testRoom - bulkBytes) / size)[:testReserve/size]
		for _, b := range blocks {
			require.NoError(t, write(f.v, bulkBytes+int64(b)*size, fill(size, byte(b)|2), false))
		}
		require.GreaterOrEqual(t, f.left(), int64(testReserve/2))
		for _, b := range blocks {
			require.Equal(t, fill(size, byte(b)|2), f.read(f.v, bulkBytes+int64(b)*size, size))
		}
	})
}

func TestOverwritesOfASnapshotCountAsGrowth(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		_, err := f.v.Snapshot(ctx, &machine.CreateSnapshot{})
		require.NoError(t, err)
		f.bulk = bulkBytes
		for range 5 {
			f.untilRejected(f.writeBulk)
			f.reattach()
		}
		require.GreaterOrEqual(t, f.left(), int64(testReserve-testShare))
		require.NoError(t, f.writeJournal())
	})
}

// Writes in the reserve always leave something to reclaim, which makes no room for others.
func TestBulkWritesDoNotWaitForATrickle(t *testing.T) {
	onFullCluster(t, func(t *testing.T, f *filler) {
		f.meter.reclaimable.Store(machine.PageSize)
		began := time.Now()
		for range 10 {
			require.Zero(t, f.untilRejected(f.writeBulk))
		}
		require.Less(t, time.Since(began), 2*shortfallWait)
	})
}

func (f *filler) reserveAsPod(steps ...machine.ReserveStep) {
	const pod = "worker_csi-1"
	hash := fnv.New64a()
	hash.Write([]byte(pod))
	for _, step := range steps {
		x := &machine.Reserve{Branch: f.v.branch, Step: step, Host: pod, Key: hash.Sum64() | 1, Type: machine.ReservedAccessExclusive}
		_, err := f.rows.Reserve(ctx, f.ns, x)
		require.NoError(f.t, err)
	}
	require.NoError(f.t, f.v.Reload(ctx))
}

func TestPodsCannotUseUpTheWayOut(t *testing.T) {
	for _, shares := range []int{1, 4} { // of several volumes, or owners
		onFullCluster(t, func(t *testing.T, f *filler) {
			f.reserveAsPod(machine.ReserveRegister, machine.ReserveAcquire)
			for range shares {
				f.cache.reserve.reset()
				f.untilRejected(f.writeJournal)
				f.untilRejected(f.writeMetadata)
			}
			f.reattach()
			require.Zero(t, f.untilRejected(f.writeJournal))

			f.reserveAsPod(machine.ReserveUnregister)
			require.NoError(t, f.writeMetadata(), "the replay")
			require.NoError(t, f.writeJournal(), "the deletion")
		})
	}
}
