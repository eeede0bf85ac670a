package blob

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// reportFirst publishes all nodes as up, with the given heartbeat of disk 1.
func (b *bench) reportFirst(beat *pb.DiskBeat) {
	beat.Disk = 1
	r := &pb.HeartbeatReply{}
	for i := range uint32(b.n) {
		r.Nodes = append(r.Nodes, &pb.NodeLiveness{Node: i + 1})
		r.Disks = append(r.Disks, &pb.DiskBeat{Disk: i + 1})
	}
	r.Disks[0] = beat
	b.live.Set(r, time.Now())
}

func TestNoBlobIsAcknowledgedWithoutAFullDisk(t *testing.T) {
	for name, c := range map[string]struct {
		perZone, size int
		fits          bool
	}{
		"a code over all disks":  {2, placement.SmallBlob, false},
		"a code with spare ones": {5, placement.SmallBlob, true},
		"copies on all disks":    {1, 100, false},
		"copies with spare ones": {2, 100, true},
	} {
		for _, health := range []data.Health{data.Full, data.Healthy} { // the latter fills during the write
			for _, ctx := range []context.Context{t.Context(), capacity.WithReserve(t.Context())} {
				b := newBench(t, c.perZone)
				b.fake.full = map[placement.DiskID]bool{1: true}
				b.reportFirst(&pb.DiskBeat{Health: uint32(health)})
				for range 20 {
					placed, err := b.Put(ctx, owner, store.ClassStandard, b.payload(c.size))
					if !c.fits {
						require.Equal(t, store.KindNoSpace, store.KindOf(err), "%s: %v", name, err)
						continue
					}
					require.NoError(t, err, name)
					pg := b.rowOf(placed.Blob)
					require.False(t, pg.Has(1), name)
					require.Equal(t, placement.PGNormal, pg.Class, name)
				}
			}
		}
	}
}

func TestTheReserveOfAFullDiskIsUsed(t *testing.T) {
	b := newBench(t, 2)
	b.reportFirst(&pb.DiskBeat{Health: uint32(data.Full)})
	placed, err := b.Put(capacity.WithReserve(t.Context()), owner, store.ClassStandard, b.payload(placement.SmallBlob))
	require.NoError(t, err)
	require.Zero(t, placed.Missing)
}

// Fallback groups survive less. They are for outages.
func TestAFullDiskSendsNoBlobToAFallbackGroup(t *testing.T) {
	b := newBench(t, 2)
	table, err := b.current()
	require.NoError(t, err)
	p := placement.Policy{K: 1, M: 2, Level: placement.LevelZone, Fallback: placement.LevelNode}
	rows := []*placement.PG{{Holders: []placement.DiskID{1, 3, 5}}, {Class: placement.PGFallback, Holders: []placement.DiskID{3, 4, 5}}}
	others := diskSet{3: true, 4: true, 5: true}
	require.Len(t, table.choose(p, rows, others, nil).fallback, 1, "disk 1 is down")
	require.True(t, table.choose(p, rows, others, diskSet{1: true}).empty(), "disk 1 is full")
}

// lateRefusal is a cluster whose disk 1 takes a second to say that it is full.
type lateRefusal struct{ *fakeShards }

func (f lateRefusal) Write(ctx context.Context, node placement.NodeID, d placement.DiskID, sh disk.Shard, gen uint32, body []byte, crc uint32) error {
	if d != 1 {
		return f.fakeShards.Write(ctx, node, d, sh, gen, body, crc)
	}
	time.Sleep(time.Second)
	return &store.Error{Kind: store.KindNoSpace}
}

func TestANearlyFullDiskIsWaitedFor(t *testing.T) {
	const nearlyFull = 1<<40/20 + 20<<20
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 2)
		b.reportFirst(&pb.DiskBeat{Free: nearlyFull})
		b.fake.hang[1] = true
		placed, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
		require.NoError(t, err, "a disk that hangs blocks no write")
		require.NotZero(t, placed.Missing)
	})
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 2)
		b.reportFirst(&pb.DiskBeat{Free: nearlyFull})
		b.shards = lateRefusal{b.fake}
		_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
		require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
	})
}

func TestADiskStaysFullWithoutAHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 2)
		put := func() error {
			time.Sleep(tableLife)
			_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
			return err
		}
		b.reportFirst(&pb.DiskBeat{Health: uint32(data.Full)})
		require.Equal(t, store.KindNoSpace, store.KindOf(put()))
		others := &pb.HeartbeatReply{}
		for i := uint32(2); i <= 6; i++ {
			others.Nodes = append(others.Nodes, &pb.NodeLiveness{Node: i})
			others.Disks = append(others.Disks, &pb.DiskBeat{Disk: i})
		}
		b.live.Set(others, time.Now())
		require.Equal(t, store.KindNoSpace, store.KindOf(put()))
		b.setLive()
		require.NoError(t, put())
	})
}

// A node that was idle while the disk filled has no table that remembers it.
func TestADiskStaysFullWhileItsNodeIsDown(t *testing.T) {
	b := newBench(t, 2)
	b.reportFirst(&pb.DiskBeat{Health: uint32(data.Full)})
	ofNewLeader := &pb.HeartbeatReply{}
	for i := uint32(2); i <= 6; i++ {
		ofNewLeader.Nodes = append(ofNewLeader.Nodes, &pb.NodeLiveness{Node: i})
		ofNewLeader.Disks = append(ofNewLeader.Disks, &pb.DiskBeat{Disk: i})
	}
	b.live.Set(ofNewLeader, time.Now())
	_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
	require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
}
