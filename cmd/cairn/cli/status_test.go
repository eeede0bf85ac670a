package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// TestStatusTranscripts shows what people see in each situation. A file under
// testdata/status is a story of one cluster of three zones of two nodes; its
// commands are
//
//	down NODE…      silent for 30 s, and not answering
//	up NODE…
//	full NODE…      their disks are at the reserve
//	failed NODE…    their disks have failed
//	slow NODE…      their disks are slow
//	out NODE…       their disks were given up
//	journal-full NODE…, no-journal NODE…
//	                their disks' journals are full, or not open
//	open-nbd NODE…  they serve NBD to the network without TLS
//	skew NODE MS    its clock is off
//	root-silent     the root's leader has not been heard for 20 s
//	debt LEFT N     N blobs can lose LEFT more shards
//	filling NODE    its slots are being filled, held back for clients
//	deletes         dead blobs wait for all kinds of reasons
//	busy            all other jobs have work
//	restored        collection is held
//	work            the last lines of the status
//	status, doctor  what is printed
func TestStatusTranscripts(t *testing.T) {
	datadriven.Walk(t, filepath.Join("testdata", "status"), func(t *testing.T, path string) {
		f, now := newStory(t), storyTime.UnixMilli()
		for _, r := range f.Reports {
			r.Disks[0].Scrub = &pb.ScrubReport{BeganMs: now, CompletedMs: now, IntervalMs: 14 * 24 * 3600_000}
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "status":
				requireSamePromise(t, health.Compute(f.Facts))
				return renderStatus(overWire[*client.Status](t, health.Compute(f.Facts)), false)
			case "work":
				var b textBuffer
				renderWork(&b, overWire[*client.Status](t, health.Compute(f.Facts)), false)
				return b.String()[1:]
			case "doctor":
				return renderDoctor(overWire[[]client.CheckResult](t, health.Doctor(f.Facts)), overWire[*client.Status](t, health.Compute(f.Facts)).Problems, false)
			}
			var args []string
			for _, a := range d.CmdArgs {
				args = append(args, a.Key)
			}
			f.tell(t, d.Cmd, args)
			return ""
		})
	})
}

func TestNodeThatHasJustStoppedShowsNoFigures(t *testing.T) {
	f := newStory(t)
	f.Reports[2] = &health.Report{Err: errors.New("refused")}
	text := renderStatus(overWire[*client.Status](t, health.Compute(f.Facts)), false)
	require.Regexp(t, `up, not responding .* unknown +\? `, text)

	disk := nodeDisk{Disk: client.Disk{Health: "healthy", Class: "ssd", Free: 1 << 30}}
	require.Contains(t, diskListing.row(&disk), "unknown\tssd\t?")
}

func TestHungDiskShowsNoShardCount(t *testing.T) {
	f := newStory(t)
	report := f.Reports[2]
	report.Stalls = []*pb.StallReport{{Disk: report.Disks[0].Disk, ForMs: 10_000}}
	report.Disks = report.Disks[1:]
	text := renderStatus(overWire[*client.Status](t, health.Compute(f.Facts)), false)
	require.Regexp(t, `(?m) hung .*iB +\?( |$)`, text)
}

// overWire returns a server-side value as the client decodes it.
func overWire[T any](t *testing.T, v any) (decoded T) {
	b, err := json.Marshal(v)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &decoded))
	return decoded
}

// story is the facts of a cluster, as a test changes them.
type story struct{ *health.Facts }

var storyTime = time.Date(2026, 11, 25, 12, 0, 0, 0, time.UTC)

func newStory(t *testing.T) *story {
	f := &story{&health.Facts{
		Now: storyTime, Asked: 1, Epoch: 7, Cluster: &pb.ClusterRow{ClusterId: make([]byte, 16), Formed: true, ExpectNodes: 6},
		Names:    map[string]int{"buckets": 2, "accounts": 1},
		Liveness: map[placement.NodeID]health.NodeLive{}, Beats: map[placement.DiskID]*pb.DiskBeat{},
		Reports: map[placement.NodeID]*health.Report{},
	}}
	for i := range 6 {
		f.addNode(uint32(i+1), fmt.Sprintf("%c%d", 'a'+i/2, i%2+1))
	}
	f.place(t)
	f.Cluster.Backup = &pb.BackupRecord{TakenMs: storyTime.Add(-3 * time.Hour).UnixMilli()}
	for g := range uint32(4) {
		row := &pb.GroupRow{Id: g}
		for _, n := range [][]uint32{{1, 2, 3, 4, 5, 6}, {1, 3, 5, 2, 4, 6}, {2, 4, 6, 1, 3, 5}, {1, 3, 5, 2, 4, 6}}[g] {
			row.Members = append(row.Members, &pb.GroupMember{Node: n})
			rep := f.Reports[placement.NodeID(n)]
			rep.Replicas = append(rep.Replicas, &pb.ReplicaReport{
				Group: g, Leads: n == row.Members[0].Node, Term: 3, Applied: 100, Backlog: &pb.BacklogReport{},
				Owed: &pb.OwedReport{DebtsByLeft: map[uint32]uint64{}, Debts: &pb.JobReport{}, Deletes: &pb.JobReport{}},
			})
		}
		f.Groups = append(f.Groups, row)
	}
	return f
}

// slotOf returns a placement group of large blobs, and the bit of a disk's slot in it.
func (f *story) slotOf(disk placement.DiskID) (pg, slot uint32) {
	policy, _ := placement.Select(f.Policies, store.ClassStandard, store.MaxBlob)
	found := f.PGs[slices.IndexFunc(f.PGs, func(pg placement.PG) bool { return pg.Policy == policy.ID && pg.Class == placement.PGNormal })]
	return uint32(found.ID), 1 << slices.Index(found.Holders, disk)
}

// lack adds blobs to the repair backlog, which lack their shard on a disk.
func (f *story) lack(disk placement.DiskID, blobs uint64) {
	pg, slot := f.slotOf(disk)
	backlog := f.Reports[1].Replicas[1].Backlog
	backlog.Missing = append(backlog.Missing, &pb.MissingShards{Pg: pg, Slots: slot, Blobs: blobs})
}

func (f *story) addNode(id uint32, name string) {
	f.Nodes = append(f.Nodes, &pb.NodeRow{Id: id, Name: name, Zone: name[:1], Build: "v1", Addr: name + ":7400"})
	f.Disks = append(f.Disks, &pb.DiskRow{Id: id, Node: id, Bytes: 100 << 30, Class: uint32(placement.DiskSSD), ChangedMs: storyTime.Add(-72 * time.Hour).UnixMilli()})
	f.Beats[placement.DiskID(id)] = &pb.DiskBeat{Disk: id, Used: 40 << 30, Free: 60 << 30, Journal: &pb.JournalBeat{Size: 96 << 20, Live: 10 << 20}}
	f.Liveness[placement.NodeID(id)] = health.NodeLive{State: root.Up, Since: storyTime.Add(-3 * time.Hour)}
	f.Reports[placement.NodeID(id)] = &health.Report{ReportReply: &pb.ReportReply{
		Node: id, Build: "v1", Host: &pb.HostReport{Host: name, OpenFiles: 1 << 20, HugePages: "madvise"},
		Process: &pb.ProcessReport{}, Disks: []*pb.DiskReport{{
			Disk: id, Shards: 1000, Compaction: &pb.JobReport{},
		}},
		Listeners: []*pb.ListenerReport{
			{Name: "s3", Address: "[::]:9000", Tls: health.TLSNone, Authentication: "access key", Acknowledged: true},
			{Name: "nbd", Address: "[::]:10809", Tls: health.TLSRequired, Authentication: "client certificate"},
		},
	}}
}

// place makes the rows that a cluster of this shape gets.
func (f *story) place(t *testing.T) {
	var nodes []placement.Node
	var disks []placement.Disk
	for i, n := range f.Nodes {
		nodes = append(nodes, placement.Node{ID: placement.NodeID(n.Id), Zone: n.Zone})
		disks = append(disks, placement.Disk{ID: placement.DiskID(f.Disks[i].Id), Node: placement.NodeID(n.Id), Capacity: int64(f.Disks[i].Bytes)})
	}
	topo, err := placement.NewTopology(nodes, disks)
	require.NoError(t, err)
	f.Policies, err = placement.ChoosePolicies(topo)
	require.NoError(t, err)
	counts := map[placement.PolicyID]int{}
	for _, p := range f.Policies {
		counts[p.ID] = 16
	}
	f.PGs, err = placement.Build(topo, f.Policies, counts, 1)
	require.NoError(t, err)
}

func (f *story) tell(t *testing.T, cmd string, args []string) {
	switch cmd {
	case "root-silent":
		f.LiveAge = 20 * time.Second
		return
	case "debt":
		f.lack(placement.DiskID(number(t, args[0])), uint64(number(t, args[1])))
		return
	case "deletes":
		f.Reports[1].Replicas[1].Owed = &pb.OwedReport{
			WaitingDeletes: 10, ReadDeletes: 3, OverdueDeletes: 6, HeldDeletes: map[uint32]uint64{4: 5}, DeleteBytes: 88 << 20,
			Debts: &pb.JobReport{}, Deletes: &pb.JobReport{Left: 6},
		}
		return
	case "busy":
		f.busy()
		return
	case "restored":
		f.Cluster.CollectionHeld = true
		return
	case "skew":
		f.Reports[f.id(t, args[0])].Skew = time.Duration(number(t, args[1])) * time.Millisecond
		return
	}
	for _, name := range args {
		id := f.id(t, name)
		disk, beat := f.Disks[id-1], f.Beats[placement.DiskID(id)]
		switch cmd {
		case "down":
			f.Liveness[id] = health.NodeLive{State: root.Down, Since: storyTime.Add(-30 * time.Second)}
			f.Reports[id].Err = fmt.Errorf("connection refused")
			f.elect(id)
		case "up":
			f.Liveness[id] = health.NodeLive{State: root.Up, Since: storyTime.Add(-5 * time.Second)}
			f.Reports[id].Err = nil
		case "full":
			beat.Health, beat.Free, beat.Used = uint32(data.Full), 4<<30, 96<<30
		case "failed":
			beat.Health, beat.Why = uint32(data.Failed), "write shard: input/output error"
		case "journal-full":
			beat.Journal.Full = true
		case "filling":
			f.fill(id)
		case "open-nbd":
			f.Reports[id].Listeners[1] = &pb.ListenerReport{Name: "nbd", Address: "[::]:10809", Tls: health.TLSNone, Authentication: "none"}
		case "slow":
			beat.Slow = true
		case "no-journal":
			beat.Journal = nil
		case "out":
			disk.Admin, disk.Reason = uint32(placement.DiskOut), "its node was silent too long"
			disk.ChangedMs = storyTime.Add(-time.Minute).UnixMilli()
		default:
			require.Fail(t, "unknown command", cmd)
		}
	}
}

func (f *story) fill(id placement.NodeID) {
	r := f.Reports[id]
	r.Pace = &pb.PaceReport{RecentBytes: 10 << 20, Bytes: 20 << 20, BacksOff: true}
	r.Fills, r.Disks[0].ShardBytes = []*pb.FillReport{{}}, 60<<30
	for i := range f.PGs {
		pg := &f.PGs[i]
		if slot := slices.Index(pg.Holders, placement.DiskID(id)); slot >= 0 {
			pg.Prev = make([]placement.DiskID, len(pg.Holders))
			pg.Prev[slot] = 99
			r.UsedPgs = append(r.UsedPgs, uint32(pg.ID))
		}
	}
}

func (f *story) busy() {
	run := func(done, left uint64, rate float64) *pb.JobReport {
		return &pb.JobReport{Done: done, Left: left, RecentRate: rate, Rate: rate / 2, SinceMs: 100}
	}
	o := f.Reports[1].Replicas[1].Owed
	o.Debts, o.DebtsByDisk = run(100, 900, 30), map[uint32]uint64{6: 900}
	f.lack(6, 900)
	o.Deletes, o.OverdueDeletes, o.DeleteBytes = run(5000, 60_000, 1000), 60_000, 1<<30
	f.Reports[1].Orphans, f.Reports[2].Orphans = run(2, 6, 0.1), run(4, 4, 1)
	f.Reports[3].Orphans = &pb.JobReport{Done: 8, SinceMs: 101}
	f.Reports[4].Orphans = &pb.JobReport{Done: 1000, SinceMs: 99}
	d := f.Reports[1].Disks[0]
	d.DeadBytes, d.Compaction = 3<<30, run(1<<30, 4<<30, 50<<20)
	f.Reports[2].Disks[0].Compaction = &pb.JobReport{Left: 1 << 30, SinceMs: 100, Error: "no room"}
	d.Scrub.Running, d.Scrub.Done, d.Scrub.Total, d.Scrub.Rate, d.Scrub.MeanRate = true, 10<<30, 40<<30, 35<<10, 35<<10
}

func TestBarOnlyOnATerminal(t *testing.T) {
	require.Equal(t, "[\x1b[32m#####\x1b[0m---------------] ", paint(true).bar(1, 4))
	require.Empty(t, paint(false).bar(1, 4))
}

// elect gives what a silent node led to the next member that answers.
func (f *story) elect(gone placement.NodeID) {
	for _, g := range f.Groups {
		led := false
		for _, m := range g.Members {
			for _, r := range f.Reports[placement.NodeID(m.Node)].Replicas {
				switch {
				case r.Group != g.Id:
				case m.Node == uint32(gone):
					led, r.Leads = r.Leads, false
				case led && f.Reports[placement.NodeID(m.Node)].Err == nil:
					r.Leads, led = true, false
				}
			}
		}
	}
}

func (f *story) id(t *testing.T, name string) placement.NodeID {
	for _, n := range f.Nodes {
		if n.Name == name {
			return placement.NodeID(n.Id)
		}
	}
	require.Fail(t, "no node", name)
	return 0
}

func number(t *testing.T, s string) int {
	n, err := strconv.Atoi(strings.TrimSpace(s))
	require.NoError(t, err)
	return n
}
