package root

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestSlowDisks(t *testing.T) {
	type round [4]uint64 // ms a sync of each disk; 0: idle
	bad, good, avoided := round{2, 2, 2, 20}, round{2, 2, 2, 19}, round{2, 2, 2, 0}
	for name, c := range map[string]struct {
		rounds []round
		shared bool
		class  uint32 // of the last disk
		want   []uint32
	}{
		"ten times slower": {rounds: []round{bad, bad, bad, avoided}, want: []uint32{3}},
		"on probation":     {rounds: []round{bad, bad, bad, avoided, avoided, avoided, avoided, avoided}},
		"one device":       {rounds: []round{bad, bad, bad}, shared: true},
		"another class":    {rounds: []round{bad, bad, bad}, class: 1},
		"now and then":     {rounds: []round{bad, bad, good, bad, bad}},
		"half are slow":    {rounds: []round{bad, bad, {2, 2, 900, 900}}},
		"idle peers":       {rounds: []round{bad, bad, {0, 0, 2, 900}}},
	} {
		var o outliers
		var syncs, busy round
		now, rows := time.Now(), []*pb.DiskRow{{Id: 0}, {Id: 1}, {Id: 2}, {Id: 3, Class: c.class}}
		for _, r := range append([]round{{}}, c.rounds...) {
			for i, ms := range r {
				syncs[i], busy[i] = syncs[i]+100*min(ms, 1), busy[i]+100*1000*ms
			}
			now = now.Add(slowRound)
			o.judge(rows, func(d *pb.DiskRow) *pb.DiskBeat {
				b := &pb.DiskBeat{Syncs: syncs[d.Id], BusyUs: busy[d.Id], Device: 1}
				if !c.shared {
					b.Device += uint64(d.Id)
				}
				return b
			}, now)
		}
		require.Equal(t, c.want, o.with(avoidStrikes, now), name)
	}
}

func TestSlowDiskIsDrainedOnlyWhenSafe(t *testing.T) {
	plan := func(disksEach int, change func(*pb.DiskRow, *pb.DiskBeat)) *pb.PlanRow {
		topo, live := threeZones(t, 6, disksEach), &pb.HeartbeatReply{}
		policies, err := placement.ChoosePolicies(topo)
		require.NoError(t, err)
		pgs, err := placement.Build(topo, policies, placement.Counts(topo, policies), 1)
		require.NoError(t, err)
		var rows []*pb.Row
		for _, p := range policies {
			rows = append(rows, &pb.Row{Key: []byte{'Y', 0, byte(p.ID)}, Value: placement.AppendPolicy(nil, p)})
		}
		for _, pg := range pgs {
			rows = append(rows, &pb.Row{Key: keyU32('P', uint32(pg.ID)), Value: placement.AppendPG(nil, &pg)})
		}
		for _, d := range topo.Disks() {
			n, _ := topo.Node(d.Node)
			row, beat := &pb.DiskRow{Id: uint32(d.ID), Node: uint32(n.ID), Bytes: 1 << 40}, &pb.DiskBeat{Disk: uint32(d.ID)}
			if d.ID == 5 {
				change(row, beat)
			}
			rows = append(rows, &pb.Row{Key: keyU32('D', row.Id), Value: EncodeRow(row)},
				&pb.Row{Key: keyU32('N', row.Node), Value: EncodeRow(&pb.NodeRow{Id: row.Node, Zone: n.Zone})})
			live.Nodes, live.Disks = append(live.Nodes, &pb.NodeLiveness{Node: row.Node}), append(live.Disks, beat)
		}
		p := &Planner{client: &Client{view: NewView(), live: &Live{}}, log: slog.New(slog.DiscardHandler)}
		require.NoError(t, p.client.view.Update(rows, 1, false))
		p.client.live.Set(live, time.Now())
		topo, err = p.client.view.Topology()
		require.NoError(t, err)
		return p.drainPlan(topo, 1)
	}
	same := func(*pb.DiskRow, *pb.DiskBeat) {}
	require.Equal(t, []uint32{1}, plan(2, same).GetDisks())
	require.Nil(t, plan(1, same), "its shards have nowhere to go")
	require.Nil(t, plan(2, func(_ *pb.DiskRow, b *pb.DiskBeat) { b.Used = 9 << 40 }), "its neighbour would overflow")
	require.Nil(t, plan(2, func(_ *pb.DiskRow, b *pb.DiskBeat) { b.Health = 2 }), "another has failed")
	require.Nil(t, plan(2, func(d *pb.DiskRow, _ *pb.DiskBeat) { d.Admin = uint32(placement.DiskDraining) }))
}
