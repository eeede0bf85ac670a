package blob

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// freezer is a cluster whose disk 1 can hang.
type freezer struct {
	*fakeShards
	frozen  atomic.Bool
	rejects atomic.Bool  // its node has noticed
	calls   atomic.Int32 // that met it frozen
}

func (f *freezer) wait(ctx context.Context, d placement.DiskID) error {
	if d != 1 || !f.frozen.Load() {
		return nil
	}
	f.calls.Add(1)
	if f.rejects.Load() {
		return &store.Error{Kind: store.KindUnavailable, Reason: data.ReasonHung}
	}
	<-ctx.Done()
	return &store.Error{Kind: store.KindOf(ctx.Err())}
}

func (f *freezer) Write(ctx context.Context, node placement.NodeID, d placement.DiskID, sh disk.Shard, gen uint32, body []byte, crc uint32) error {
	if err := f.wait(ctx, d); err != nil {
		return err
	}
	return f.fakeShards.Write(ctx, node, d, sh, gen, body, crc)
}

func (f *freezer) Read(ctx context.Context, node placement.NodeID, d placement.DiskID, id disk.ShardID, off, n int) (*store.Bytes, error) {
	if err := f.wait(ctx, d); err != nil {
		return nil, err
	}
	return f.fakeShards.Read(ctx, node, d, id, off, n)
}

// newMachine returns a bench of one node with so many disks.
func newMachine(t *testing.T, disks int) (*bench, *freezer) {
	rows := []*pb.Row{{Key: rowKey('N', 1), Value: root.EncodeRow(&pb.NodeRow{Id: 1, Name: "n1", Zone: "a"})}}
	for i := 1; i <= disks; i++ {
		rows = append(rows, &pb.Row{Key: rowKey('D', i), Value: root.EncodeRow(&pb.DiskRow{Id: uint32(i), Node: 1, Bytes: 1 << 40})})
	}
	b := newBenchOf(t, disks, rows)
	f := &freezer{fakeShards: b.fake}
	b.shards = f
	return b, f
}

func (b *bench) putLarge(t *testing.T) store.Placed {
	t.Helper()
	placed, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(1<<20))
	require.NoError(t, err)
	return placed
}

// wroteToFirst reports whether disk 1 acknowledged a shard of a blob.
func (b *bench) wroteToFirst(placed store.Placed) bool {
	return diskSet{1: true}.of(b.rowOf(placed.Blob))&^placed.Missing != 0
}

func TestOneMachineWritesWhileADiskHangs(t *testing.T) {
	for _, disks := range []int{3, 4} {
		synctest.Test(t, func(t *testing.T) {
			b, f := newMachine(t, disks)
			f.frozen.Store(true)
			time.AfterFunc(patience*5-time.Millisecond, func() { b.reportFirst(&pb.DiskBeat{Hung: true}) })
			began := time.Now()
			require.False(t, b.wroteToFirst(b.putLarge(t)))
			require.LessOrEqual(t, time.Since(began), patience*5, "a put under way turns to other disks")

			time.Sleep(patience * 5)
			calls := f.calls.Load()
			for began := time.Now(); time.Since(began) < writeTimeout; time.Sleep(time.Second) {
				require.False(t, b.wroteToFirst(b.putLarge(t)))
			}
			require.Equal(t, calls, f.calls.Load())

			f.frozen.Store(false)
			b.setLive()
			time.Sleep(tableLife)
			require.True(t, b.wroteToFirst(b.putLarge(t)), "it is used again")
		})
	}
}

func TestTimeoutOfAHungDiskDoesNotCountAgainstItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, f := newMachine(t, 3)
		f.frozen.Store(true)
		began := time.Now()
		time.AfterFunc(time.Second, func() { b.reportFirst(&pb.DiskBeat{Hung: true}) })
		b.putLarge(t)
		time.Sleep(writeTimeout - time.Since(began))
		synctest.Wait()
		b.putLarge(t)
	})
}

func TestPutPassesADiskThatItsNodeCallsHung(t *testing.T) {
	b, f := newMachine(t, 3)
	f.frozen.Store(true)
	f.rejects.Store(true)
	require.False(t, b.wroteToFirst(b.putLarge(t)))
}

func TestReadersAskAHungDiskLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, f := newMachine(t, 3)
		var blobs []store.Placed
		for range 10 {
			blobs = append(blobs, b.putLarge(t))
		}
		f.frozen.Store(true)
		b.reportFirst(&pb.DiskBeat{Hung: true})
		for _, placed := range blobs {
			require.Equal(t, b.payload(1<<20), b.read(t, placed.Ref, 0, 1<<20))
		}
		require.Zero(t, f.calls.Load())
	})
}
