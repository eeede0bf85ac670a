package health

import (
	"context"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/node/clock"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/worker"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Source is where a node's report comes from. Its functions may be called from
// any goroutine; Owed, Fills, Pace, Orphans and Scrub may return nil.
type Source struct {
	Node    placement.NodeID
	Build   string
	Started time.Time
	Clock   *clock.Clock
	Host    *raftgroup.Host
	Groups  func() []*raftgroup.Group              // all replicas of the node
	Disks   func() map[placement.DiskID]*disk.Disk // returns a new map
	Journal func(placement.DiskID) (st holder.Stats, ok bool)
	Owed    func() map[raftgroup.GroupID]worker.GroupStats
	Fills   func() []fill.Progress
	Pace    func() *pb.PaceReport
	Orphans func() *pb.JobReport
	Scrub   func(placement.DiskID) *pb.ScrubReport
	View    *root.View

	Incarnation raftgroup.Incarnation

	Uncompared func(*disk.Disk) (groups []uint32, all bool)
	MetaScrubs func() []*pb.MetaScrubReport
	Mirror     func() (mirrored bool, problem string)
	Stalls     func() []*pb.StallReport // must not wait for a disk
	Complete   func(*pb.ReportReply)    // adds what other parts of the process know
}

// basics is the part of a report that needs no disk.
func (s *Source) basics(stalls []*pb.StallReport) *pb.ReportReply {
	return &pb.ReportReply{
		Node: uint32(s.Node), Build: s.Build, StartedMs: s.Started.UnixMilli(),
		Host: hostReport(), Process: processReport(), MetaFull: s.Host.Full(), Stalls: stalls,
	}
}

// report describes the node as it is now. It leaves out the data disks that have stalled.
func (s *Source) report(ctx context.Context, stalls []*pb.StallReport) *pb.ReportReply {
	r := s.basics(stalls)
	r.Pace, r.Orphans = s.Pace(), s.Orphans()
	r.Process.LogFsyncs, r.Process.LogWritten = s.Host.LogWrites()
	r.MetaScrubs = s.MetaScrubs()
	r.MetaMirrored, r.MirrorProblem = s.Mirror()
	owed, deadline := s.Owed(), time.Now().Add(backlogTime)
	for _, g := range s.Groups() {
		replica := replicaReport(g, owed)
		replica.Unlisted = !s.listedIn(g)
		if g.ID() != root.Group && (replica.Leads || replica.Leaderless) {
			replica.Backlog = readBacklog(g, deadline)
		}
		r.Replicas = append(r.Replicas, replica)
	}
	disks := s.Disks()
	for _, stall := range stalls {
		delete(disks, placement.DiskID(stall.Disk))
	}
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		d := disks[id]
		uncomparedPGs, uncompared := s.Uncompared(d)
		scrub := s.Scrub(d.Identity().Disk)   // first, so that all marks of a complete pass are counted
		if st, err := d.Stats(); err == nil { // a disk that cannot tell shows by its heartbeat
			j, _ := s.Journal(d.Identity().Disk)
			damaged := fill.Damaged(s.View, d)
			r.Disks = append(r.Disks, &pb.DiskReport{
				Disk: uint32(d.Identity().Disk), Shards: uint64(st.Shards), ShardBytes: uint64(st.Live), Bad: uint64(len(damaged)), Scrub: scrub,
				Fsyncs: uint64(st.Fsyncs), Written: uint64(st.BytesWritten), Read: uint64(st.BytesRead),
				JournalAppends: uint64(j.Appends), JournalFsyncs: uint64(j.Fsyncs), JournalWritten: uint64(j.Written),
				DeadBytes: uint64(st.Dead()), Compaction: d.Compaction(), DamagedSlots: damagedSlots(damaged), Failed: d.Failed() != nil && !d.Suspended(),
				Uncompared: uncompared, UncomparedPgs: uncomparedPGs,
			})
		}
	}
	for _, p := range s.Fills() {
		r.Fills = append(r.Fills, &pb.FillReport{
			Pg: uint32(p.PG), Slot: uint32(p.Slot), Disk: uint32(p.Disk), Blobs: uint64(p.Blobs), Copied: uint64(p.Copied),
			Bytes: uint64(p.Bytes), Waits: p.Waits, StartedMs: p.Started.UnixMilli(),
		})
	}
	s.Complete(r)
	r.UsedPgs = UsedPGs(ctx, s.View.PGs(), disks)
	return r
}

// listedIn reports whether a group's configuration has this node, and no vote of an earlier
// incarnation of it, whose log is lost.
func (s *Source) listedIn(g *raftgroup.Group) (listed bool) {
	for _, m := range g.Members() {
		switch {
		case m.Node != s.Node:
		case m.Incarnation == s.Incarnation:
			listed = true
		case m.Voter:
			return false
		}
	}
	return listed
}

// UsedPGs returns those of the placement groups that the disks have shards of, by one look
// into the index for each that the map gives them.
func UsedPGs(ctx context.Context, pgs []*placement.PG, disks map[placement.DiskID]*disk.Disk) (used []uint32) {
	var found idSet[placement.PGID]
	for id, d := range disks {
		var unknown []uint32
		for _, pg := range pgs {
			if pg.Has(id) && !found.has(pg.ID) {
				unknown = append(unknown, uint32(pg.ID))
			}
		}
		held, _ := d.HeldGroups(ctx, unknown) // after an error, a group's other holders report it
		for _, pg := range held {
			found.add(placement.PGID(pg))
		}
		used = append(used, held...)
	}
	slices.Sort(used)
	return used
}

func replicaReport(g *raftgroup.Group, owed map[raftgroup.GroupID]worker.GroupStats) *pb.ReplicaReport {
	st := g.Stats()
	r := &pb.ReplicaReport{
		Group: uint32(g.ID()), Leads: g.IsLeader(), Term: st.Term, Commit: st.Commit, Applied: st.Applied, Muted: st.Muted,
		Last: st.Last, OutOfRoom: g.OutOfRoom(), Stalled: g.Stalled(),
	}
	if _, known := g.Leader(); !known {
		r.Leaderless = true
	}
	for _, m := range g.Members() {
		if m.Voter {
			r.Voters = append(r.Voters, uint32(m.Node))
		}
	}
	if g.Ahead() {
		r.AheadTimeMs = int64(g.Time())
	}
	if st.Halted != nil {
		r.Halted = st.Halted.Error()
	}
	if o, ok := owed[g.ID()]; ok && r.Leads {
		r.Owed = owedReport(o)
	}
	return r
}

func owedReport(o worker.GroupStats) *pb.OwedReport {
	r := &pb.OwedReport{
		DebtsByLeft: map[uint32]uint64{}, OverdueDeletes: uint64(o.Deletions), WaitingDeletes: uint64(o.Waiting),
		DeleteBytes: o.WaitingBytes, DeleteRawBytes: o.WaitingRaw, Why: o.Why, OldestDebtMs: int64(o.OldestDebt),
		ReadDeletes: uint64(o.ForReads), HeldDeletes: o.ForDisks, DebtsIncomplete: o.DebtsIncomplete,
		Debts: o.Jobs.Debts.Report(), Deletes: o.Jobs.Deletes.Report(), DebtsByDisk: o.DebtsByDisk,
	}
	for left, n := range o.DebtsByLeft {
		r.DebtsByLeft[uint32(max(left, 0))] += uint64(n)
	}
	return r
}

// processReport asks the kernel what this process has used.
func processReport() *pb.ProcessReport {
	p := &pb.ProcessReport{Pid: uint32(os.Getpid()), Calls: fabric.Calls()}
	var ru unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &ru) == nil {
		p.CpuUs = uint64(ru.Utime.Nano()+ru.Stime.Nano()) / 1000
	}
	if f := strings.Fields(readFile("/proc/self/statm")); len(f) > 1 {
		pages, _ := strconv.ParseUint(f[1], 10, 64)
		p.Rss = pages * uint64(os.Getpagesize())
	}
	return p
}

// hostReport reads the settings that matter. What cannot be read stays empty and
// is not judged.
func hostReport() *pb.HostReport {
	h := &pb.HostReport{Cpus: hostFixed().cpus, Memory: hostFixed().memory, Host: hostFixed().name, Boot: hostFixed().boot}
	h.BootError = hostFixed().bootError
	var lim unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &lim) == nil {
		h.OpenFiles = lim.Cur
	}
	if _, rest, ok := strings.Cut(readFile("/sys/kernel/mm/transparent_hugepage/enabled"), "["); ok {
		h.HugePages, _, _ = strings.Cut(rest, "]")
	}
	return h
}

type hostConst struct {
	name, boot string
	bootError  string
	cpus       uint32
	memory     uint64
}

// hostFixed is what does not change while the process runs.
var hostFixed = sync.OnceValue(func() (h hostConst) {
	h.name, _ = os.Hostname()
	var err error
	if h.boot, err = bootid.Read(); err != nil {
		h.bootError = err.Error()
	}
	h.cpus = uint32(cpus())
	var si unix.Sysinfo_t
	if unix.Sysinfo(&si) == nil {
		h.memory = si.Totalram * uint64(si.Unit)
	}
	return h
})

// cpus is how many this process may run on.
func cpus() int {
	var set unix.CPUSet
	if unix.SchedGetaffinity(0, &set) != nil {
		return 0
	}
	return set.Count()
}

func readFile(path string) string {
	b, _ := os.ReadFile(path) // absent is empty
	return string(b)
}
