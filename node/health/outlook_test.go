package health

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const fullPromise = "survives the loss of 1 zone and 1 more node; the last of these losses leaves it read-only"

// wellCluster returns a healthy cluster. Node and disk i are the i-th name, in the zone of its
// first letter. All nodes vote in the root group and in group 1, and the first leads them.
func wellCluster(t require.TestingT, names ...string) *Facts {
	f := &Facts{
		Now: time.Now(), Asked: 1, Cluster: &pb.ClusterRow{Formed: true}, Groups: []*pb.GroupRow{{Id: 0}, {Id: 1}},
		Liveness: map[placement.NodeID]NodeLive{}, Beats: map[placement.DiskID]*pb.DiskBeat{}, Reports: map[placement.NodeID]*Report{},
	}
	for i, name := range names {
		id := uint32(i + 1)
		f.Nodes = append(f.Nodes, &pb.NodeRow{Id: id, Name: name, Zone: name[:1]})
		f.Disks = append(f.Disks, &pb.DiskRow{Id: id, Node: id, Bytes: 1 << 30})
		f.Beats[placement.DiskID(id)] = &pb.DiskBeat{Disk: id, Free: 1 << 30, Journal: &pb.JournalBeat{}}
		f.Liveness[placement.NodeID(id)] = NodeLive{State: root.Up}
		report := &pb.ReportReply{Disks: []*pb.DiskReport{{Disk: id}}}
		for _, g := range f.Groups {
			g.Members = append(g.Members, &pb.GroupMember{Node: id})
			report.Replicas = append(report.Replicas, &pb.ReplicaReport{Group: g.Id, Leads: i == 0, Term: 2, Applied: 5000, Last: 5000})
		}
		f.Reports[placement.NodeID(id)] = &Report{ReportReply: report}
	}
	f.Reports[1].Replicas[1].Backlog = &pb.BacklogReport{}
	topo, err := f.Topology()
	require.NoError(t, err)
	f.Policies, err = placement.ChoosePolicies(topo)
	require.NoError(t, err)
	f.PGs, err = placement.Build(topo, f.Policies, placement.Counts(topo, f.Policies), 1)
	require.NoError(t, err)
	return f
}

func sixNodes(t require.TestingT) *Facts { return wellCluster(t, "a1", "a2", "b1", "b2", "c1", "c2") }

// groupFor returns a normal placement group for blobs of a class and size.
func groupFor(f *Facts, class store.Class, size int) *placement.PG {
	p, _ := placement.Select(f.Policies, class, size)
	return &f.PGs[slices.IndexFunc(f.PGs, func(pg placement.PG) bool { return pg.Policy == p.ID && pg.Class == placement.PGNormal })]
}

// lack records a blob that lacks its shards on some disks.
func lack(f *Facts, pg *placement.PG, age time.Duration, disks ...placement.DiskID) {
	slots := slotsOn(pg, func(d placement.DiskID) bool { return slices.Contains(disks, d) })
	b := f.Reports[1].Replicas[1].Backlog
	b.Missing = append(b.Missing, &pb.MissingShards{Pg: uint32(pg.ID), Slots: uint32(slots), Blobs: 1, OldestMs: f.Now.Add(-age).UnixMilli()})
}

func takeDown(f *Facts, nodes ...placement.NodeID) {
	for _, id := range nodes {
		f.Liveness[id], f.Reports[id] = NodeLive{State: root.Down}, &Report{Err: errors.New("refused")}
	}
}

func without(t require.TestingT, f *Facts, nodes ...uint32) *Outlook {
	o, err := f.Outlook(Loss{Nodes: nodes})
	require.NoError(t, err)
	return o
}

func TestWorstDataLimitsThePromise(t *testing.T) {
	s := Compute(sixNodes(t))
	require.Equal(t, []any{Healthy, fullPromise}, []any{s.Verdict, s.Summary})
	require.True(t, without(t, sixNodes(t), 3, 4, 5).Readable())

	large := func(f *Facts) *placement.PG { return groupFor(f, store.ClassStandard, store.MaxBlob) }
	for name, weaken := range map[string]func(*Facts){
		"missing shard": func(f *Facts) { lack(f, large(f), 0, 2) },
		"damaged shard": func(f *Facts) {
			f.Reports[2].Disks[0].DamagedSlots = map[uint32]uint32{uint32(large(f).ID): 1 << slices.Index(large(f).Holders, 2)}
		},
		"uncompared disk": func(f *Facts) { f.Reports[2].Disks[0].Uncompared = true },
		"hung disk":       func(f *Facts) { f.Reports[2].Stalls = []*pb.StallReport{{Disk: 2, ForMs: 10_000}} },
		"failed disk":     func(f *Facts) { f.Reports[2].Disks[0].Failed = true },
	} {
		f := sixNodes(t)
		weaken(f)
		s := Compute(f)
		require.Equal(t, Degraded, s.Verdict, name)
		require.Contains(t, s.Summary, "survives the loss of 1 zone, no more (limited by data)", name)
		require.False(t, without(t, f, 3, 4, 5).Readable(), name)
		require.True(t, without(t, f, 3, 4).Readable(), name)
		require.True(t, without(t, f, 2, 3, 4).Readable(), name)
	}
}

// Whatever shards blobs lack, no loss that leaves one with too few is called readable, and every
// such loss is beyond the margin.
func TestOutlookAgainstCounting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := sixNodes(t)
		size := rapid.SampledFrom([]int{1, store.MaxBlob}).Draw(t, "size")
		policy, _ := placement.Select(f.Policies, store.ClassStandard, size)
		pg := groupFor(f, store.ClassStandard, size)
		missing := rapid.SliceOfNDistinct(rapid.SampledFrom(pg.Holders), 0, int(policy.M)-1, rapid.ID).Draw(t, "missing")
		lack(f, pg, 0, missing...)
		lost := rapid.SliceOfNDistinct(rapid.Uint32Range(1, 6), 1, 3, rapid.ID).Draw(t, "lost")
		left := 0
		for _, d := range pg.Holders {
			if !slices.Contains(missing, d) && !slices.Contains(lost, uint32(d)) {
				left++
			}
		}
		if left < int(policy.K) {
			require.False(t, without(t, f, lost...).Readable())
			require.Less(t, without(t, f).Data.margin.After[0], len(lost))
		}
	})
}

func TestUnknownBacklogIsNotEmpty(t *testing.T) {
	for name, hide := range map[string]func(*Facts){
		"too long to read":     func(f *Facts) { f.Reports[1].Replicas[1].Backlog.Incomplete = true },
		"0.2.0, before a pass": func(f *Facts) { f.Reports[1].Replicas[1].Backlog = nil },
		"deposed leader":       func(f *Facts) { f.Reports[2].Replicas[1].Term++ },
		"no leader":            func(f *Facts) { f.Reports[1].Replicas[1].Leads = false },
	} {
		f := sixNodes(t)
		hide(f)
		s := Compute(f)
		require.Equal(t, []string{"meta 1"}, conditionNamed(t, s, "debts-unknown").Affected, name)
		require.Contains(t, s.Summary, "survives the loss of 1 node, not of a zone", name)
		require.False(t, without(t, f, 3, 4).Readable(), name)
	}
}

func TestReadQuorumKnowsTheBacklog(t *testing.T) {
	f := sixNodes(t)
	takeDown(f, 1, 2, 3)
	for id := placement.NodeID(4); id <= 6; id++ {
		f.Reports[id].Replicas[1].Backlog = &pb.BacklogReport{}
	}
	require.True(t, without(t, f).Readable())
	f.Reports[5].Replicas[1].Last++
	require.False(t, without(t, f).Readable(), "the last entry may refer to a blob that lacks shards")
}

func TestOnlyOldBacklogProvesDataUnreadable(t *testing.T) {
	for age, want := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		f := sixNodes(t)
		lack(f, groupFor(f, store.ClassStandard, store.MaxBlob), age, 1, 2)
		takeDown(f, 3, 4)
		require.False(t, without(t, f).Readable())
		require.Equal(t, want, Compute(f).Serving(false) != nil, age)
	}
}

func TestVoterCountsOnlyIfItCanWrite(t *testing.T) {
	for name, spoil := range map[string]func(*pb.ReportReply){
		"hung":        func(r *pb.ReportReply) { r.Stalls = []*pb.StallReport{{ForMs: 10_000}} },
		"full":        func(r *pb.ReportReply) { r.MetaFull = true },
		"muted":       func(r *pb.ReportReply) { r.Replicas[1].Muted = true },
		"halted":      func(r *pb.ReportReply) { r.Replicas[1].Halted = "bad entry" },
		"quarantined": func(r *pb.ReportReply) { r.MetaScrubs = []*pb.MetaScrubReport{{Group: 1, Quarantine: "differs"}} },
		"behind":      func(r *pb.ReportReply) { r.Replicas[1].Applied = 0 },
		"stalled":     func(r *pb.ReportReply) { r.Replicas[1].Stalled = true },
		"few files":   func(r *pb.ReportReply) { r.FewDescriptors = true },
		"wiped":       func(r *pb.ReportReply) { r.Replicas[1].Unlisted = true },
		"cut off":     func(r *pb.ReportReply) { r.Replicas[1].Leaderless = true },
		"not open":    func(r *pb.ReportReply) { r.Replicas = r.Replicas[:1] },
	} {
		f := wellCluster(t, "a1", "b1", "c1")
		require.True(t, without(t, f, 2).Writable())
		spoil(f.Reports[3].ReportReply)
		require.NotEqual(t, Healthy, Compute(f).Verdict, name)
		require.NoError(t, Compute(f).Serving(true), name)
		require.False(t, without(t, f, 2).Writable(), name)
		require.True(t, without(t, f, 3).Writable(), name)
	}
}

// The other voters of a half see a hung one respond, and wait for an election instead of serving reads.
func TestHungVoterPreventsReadsWithoutAMajority(t *testing.T) {
	f := sixNodes(t)
	f.Reports[6].Stalls = []*pb.StallReport{{ForMs: 10_000}}
	require.False(t, without(t, f, 3, 4).Readable())
	require.True(t, without(t, f, 3, 4, 6).Readable())
	require.Contains(t, Compute(f).Summary, "1 node, not of a zone")
}

func stallReplicas(f *Facts, nodes ...placement.NodeID) {
	for _, node := range nodes {
		for _, r := range f.Reports[node].Replicas {
			r.Stalled = true
		}
	}
}

func TestStalledVoterPreventsReadsWithoutAMajority(t *testing.T) {
	f := sixNodes(t)
	stallReplicas(f, 6)
	require.False(t, without(t, f, 3, 4).Readable())
	require.True(t, without(t, f, 3, 4, 6).Readable())
	require.Contains(t, Compute(f).Summary, "1 node, not of a zone")
}

func TestVoterWithFewDescriptorsVotesButIsNoPartOfAPromise(t *testing.T) {
	f := sixNodes(t)
	f.Reports[6].FewDescriptors = true
	require.False(t, without(t, f, 3, 4).Readable())
	require.True(t, without(t, f, 3, 4, 6).Readable())

	f = wellCluster(t, "a1", "b1", "c1")
	f.Reports[2].FewDescriptors = true
	f.Reports[3].FewDescriptors = true
	s := Compute(f)
	require.True(t, s.Metadata.Groups[0].Quorum)
	require.Contains(t, conditionNamed(t, s, "group-reduced").Next, "raise the node's limit")
}

func TestStalledMajorityIsNoQuorum(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	stallReplicas(f, 2, 3)
	s := Compute(f)
	require.Error(t, s.Serving(true))
	for _, name := range []string{"no-quorum", "no-root-quorum"} {
		require.Contains(t, conditionNamed(t, s, name).Next, "raise the node's limit")
		require.NotContains(t, conditionNamed(t, s, name).Next, "recover")
	}
}

func TestBlockedReportNamesTheHungDisk(t *testing.T) {
	f := sixNodes(t)
	f.Reports[6] = &Report{Err: errBlocked, ReportReply: &pb.ReportReply{Blocked: true, Stalls: []*pb.StallReport{{ForMs: 10_000}, {Disk: 6, ForMs: 10_000}}}}
	s := Compute(f)
	require.Equal(t, Degraded, s.Verdict)
	require.Contains(t, conditionNamed(t, s, "metadata-disk-hung").What, "c2 has completed no write for 10s")
	require.Equal(t, []string{"disk 6 of c2"}, conditionNamed(t, s, "disk-hung").Affected)
}

func TestBlockedReportsDoNotPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, thaw, calls := &Server{}, make(chan struct{}), 0
		report := func() *pb.ReportReply {
			calls++
			<-thaw
			return &pb.ReportReply{}
		}
		began := time.Now()
		for range 3 {
			require.Nil(t, s.unlessBlocked(true, report))
		}
		require.Less(t, time.Since(began), AskTime)
		close(thaw)
		synctest.Wait()
		require.Equal(t, 1, calls)
		require.NotNil(t, s.unlessBlocked(true, report))
		require.NoError(t, s.Close())
	})
}

func TestShardsWithoutADiskAreNotHealthy(t *testing.T) {
	f := sixNodes(t)
	f.Nodes, f.Removed = f.Nodes[:5], f.Nodes[5:]
	f.Disks[5].Admin = uint32(placement.DiskOut)
	delete(f.Reports, 6)
	for _, g := range f.Groups {
		g.Members = g.Members[:5]
	}
	s := Compute(f)
	require.Equal(t, Degraded, s.Verdict)
	require.Contains(t, conditionNamed(t, s, "redundancy-reduced").Next, "add nodes or disks")
}

func TestFullDiskStopsWrites(t *testing.T) {
	f := sixNodes(t)
	f.Beats[2].Health = uint32(data.Full)
	s := Compute(f)
	require.Contains(t, conditionNamed(t, s, "data-unwritable").Next, "delete data")
	require.NoError(t, s.Serving(false))
	require.Error(t, s.Serving(true))
	require.False(t, without(t, f, 3).Writable())
}

func TestUnflushedVolumeWritesLimitThePromise(t *testing.T) {
	f := sixNodes(t)
	f.Reports[1].Journals = []*pb.JournalReplicas{{Disks: []uint32{1, 3, 5}}}
	require.Equal(t, fullPromise, Compute(f).Summary)
	f.Reports[2].Journals = []*pb.JournalReplicas{{Disks: []uint32{2, 3}}}
	require.Contains(t, Compute(f).Summary, "1 zone, no more (limited by volume journals)")
	require.False(t, without(t, f, 2, 3).Readable())
}

func TestTakeoverNeedsTwoJournalReplicas(t *testing.T) {
	f := sixNodes(t)
	f.Reports[1].OpenJournals = []*pb.JournalReplicas{{Disks: []uint32{1, 3, 5}}}
	require.True(t, without(t, f, 1, 4).Writable())
	require.True(t, without(t, f, 3, 5).Writable(), "the owner moves on to other disks")
	require.False(t, without(t, f, 1, 3).Writable())
	require.False(t, without(t, f, 1, 3).Readable())
	require.True(t, without(t, f, 1, 2, 3).Readable(), "without a quorum it is read without an owner")
	require.Equal(t, limitedByJournals, Compute(f).Summary, "a1 and b1 are a part of a zone and one more node")

	// Without zone a, four voters would remain, and one journal replica.
	f.Reports[5].Stalls = []*pb.StallReport{{Disk: 5, ForMs: 10_000}}
	require.Contains(t, Compute(f).Summary, "not of a node (limited by volume journals)")
	require.False(t, without(t, f, 1).Readable())
}

func TestReadsNeedOneReplicaOfEachOpenSegment(t *testing.T) {
	f := sixNodes(t)
	f.Reports[1].OpenJournals = []*pb.JournalReplicas{{Disks: []uint32{1, 3}}}
	require.True(t, without(t, f, 1, 2, 4).Readable())
	require.False(t, without(t, f, 1, 3, 4).Readable())
	require.Contains(t, Compute(f).Summary, "1 zone, no more (limited by volume journals)")
}

func TestWeakerClassIsNamed(t *testing.T) {
	f := sixNodes(t)
	f.Reports[1].UsedPgs = []uint32{uint32(groupFor(f, store.ClassEconomy, store.MaxBlob).ID)}
	require.Equal(t, fullPromise+"; data of the economy class survives less", Compute(f).Summary)
}

func TestTwoZonesNameTheMajority(t *testing.T) {
	f := wellCluster(t, "a1", "a2", "b1", "b2")
	vote := func(group int, voters ...uint32) { f.Reports[1].Replicas[group].Voters = voters }
	for _, zone := range []string{"a", "b"} {
		voters := map[string][]uint32{"a": {1, 2, 3}, "b": {1, 3, 4}}[zone]
		vote(0, voters...)
		vote(1, voters...)
		s := Compute(f)
		require.Equal(t, zone, s.Metadata.MajorityZone)
		require.Contains(t, s.Summary, "1 node, not of a zone")
		require.Contains(t, s.Summary, fmt.Sprintf("zone %s holds the majority", zone))
	}
	vote(0, 1, 2, 3)
	s := Compute(f)
	require.Empty(t, s.Metadata.MajorityZone)
	require.Contains(t, s.Summary, "neither zone")
	require.False(t, without(t, f, 1, 2).Readable())
	require.False(t, without(t, f, 3, 4).Readable())
}
