package blob

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/data"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// fixedMeter always measures the same.
type fixedMeter capacity.Space

func (m fixedMeter) Space(context.Context, store.NS, capacity.Freshness) capacity.Space {
	return capacity.Space(m)
}

func (fixedMeter) Stored(int) {}

// Every group needs disk 1, which lacks about 50 GiB.
func TestAPutWaitsOnlyIfRoomMayCome(t *testing.T) {
	for name, c := range map[string]struct {
		class store.Class
		space fixedMeter
		waits time.Duration
	}{
		"nothing is deleted":     {store.ClassStandard, fixedMeter{Short: true}, 0},
		"too little is deleted":  {store.ClassStandard, fixedMeter{Short: true, Reclaimable: 1 << 20}, briefWait},
		"enough is deleted":      {store.ClassStandard, fixedMeter{Short: true, Reclaimable: 1 << 38}, maxSpaceWait},
		"the heartbeat is old":   {store.ClassStandard, fixedMeter{Writable: 1 << 30}, heartbeatLag},
		"another class has room": {store.ClassEconomy, fixedMeter{Writable: 1 << 30}, briefWait},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, beats := newBench(t, 2), &pb.HeartbeatReply{}
			b.meter = c.space
			for id := uint32(1); id <= 6; id++ {
				beats.Nodes = append(beats.Nodes, &pb.NodeLiveness{Node: id})
				beats.Disks = append(beats.Disks, &pb.DiskBeat{Disk: id, Free: 1 << 39})
			}
			beats.Disks[0] = &pb.DiskBeat{Disk: 1, Free: 1 << 30, Health: uint32(data.Full)}
			b.live.Set(beats, time.Now())
			began := time.Now()
			_, err := b.Put(t.Context(), owner, c.class, make([]byte, 1<<20))
			require.Equal(t, store.KindNoSpace, store.KindOf(err), name)
			require.InDelta(t, c.waits, time.Since(began), float64(spaceRetry), name)
		})
	}
}
