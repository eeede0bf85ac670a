package node

import (
	"context"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/node/worker"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// serveReport answers those who ask how this node is.
func (n *Node) serveReport(ctx context.Context) {
	probes := n.startWriteProbes(ctx)
	server := health.Serve(n.fabric, health.Source{
		Node: n.id.Node, Build: Version, Started: n.started, Clock: n.clock,
		Incarnation: n.id.Incarnation, Stalls: probes.stalls,
		Host: n.host, Groups: n.Groups, Disks: n.disks.data.ByID, Journal: n.disks.holders.Stats, View: n.root.View(),
		Owed: n.owed, Mirror: n.mirror.state, Uncompared: n.uncompared,
		Complete: func(r *pb.ReportReply) {
			r.SplitFrom = n.fence.givenUp.splitFrom()
			r.FewDescriptors = probes.headroom.Low()
			r.Links = n.linkReports()
			r.OffsiteTarget = n.cfg.Offsite.Target
			n.mirror.report(r)
			n.completeReport(r)
		},
		Scrub: func(d placement.DiskID) *pb.ScrubReport {
			if !n.isReady() {
				return nil
			}
			return n.scrubber.Report(d)
		},
		MetaScrubs: func() []*pb.MetaScrubReport { return scrub.MetadataReports(n.Groups(), n.cfg.ScrubInterval) },
		Orphans: func() *pb.JobReport {
			if !n.isReady() {
				return nil
			}
			return n.worker.OrphanScan()
		},
		Pace: func() *pb.PaceReport {
			if !n.isReady() {
				return nil
			}
			return n.filler.Pace()
		},
		Fills: func() []fill.Progress {
			if !n.isReady() {
				return nil
			}
			return n.filler.Progress()
		},
	})
	n.onClose(server.Close)
}

// uncompared returns the placement groups in which a disk may be an old image that lacks shards without knowing it.
func (n *Node) uncompared(d *disk.Disk) (groups []uint32, all bool) {
	if n.disks.data.IsNew(d) {
		return nil, false
	}
	if !n.isReady() {
		return nil, true
	}
	return n.scrubber.Uncompared(d)
}

// owed returns what the groups that this node leads owe, as far as it has looked.
func (n *Node) owed() map[raftgroup.GroupID]worker.GroupStats {
	if !n.isReady() {
		return nil
	}
	return n.worker.Stats()
}

// Fabric returns the node's connection to the others.
func (n *Node) Fabric() fabric.Fabric { return n.fabric }

// heartbeat describes the node, once it is registered.
func (n *Node) heartbeat() *pb.HeartbeatRequest {
	if !n.isRegistered() {
		return nil
	}
	beats := n.disks.data.Beats()
	if isClosed(n.stopping) { // closed disks look failed, and the root would keep that report
		return nil
	}
	n.disks.holders.Tell(beats)
	if probes := n.disks.writeProbes.Load(); probes != nil {
		probes.noteReadOnly(beats)
	}
	r := &pb.HeartbeatRequest{Node: uint32(n.id.Node), Incarnation: n.id.Incarnation[:], Disks: beats}
	for _, g := range n.Groups() {
		if !g.IsLeader() {
			continue
		}
		led := &pb.LedGroup{Group: uint32(g.ID()), Term: g.Stats().Term}
		for _, m := range g.Members() {
			if m.Voter {
				led.Voters = append(led.Voters, uint32(m.Node))
			}
		}
		r.Led = append(r.Led, led)
	}
	if blocked := n.disks.paths.blocked.Load(); blocked != nil {
		r.BlockedDisks = *blocked
	}
	if used := n.fallbacks.Load(); used != nil {
		r.UsedFallbacks = *used
	}
	if n.isReady() {
		r.Slowdown = slowdownOf(n)
		if began, ok := n.blobs.OldestRead(); ok {
			r.OldestReadMs = began.UnixMilli()
		}
	}
	return r
}

// AddToReport has f complete each of the node's reports with what only its services know.
// Call it from one goroutine. Each function runs after those that were added before.
func (n *Node) AddToReport(f func(*pb.ReportReply)) {
	all := f
	if earlier := n.servicesReport.Load(); earlier != nil {
		all = func(r *pb.ReportReply) {
			(*earlier)(r)
			f(r)
		}
	}
	n.servicesReport.Store(&all)
}

func (n *Node) completeReport(r *pb.ReportReply) {
	r.CertificateStart, r.CertificateExpiry = map[string]int64{}, map[string]int64{}
	if start, end, err := pki.Dates(n.CA()); err == nil {
		r.CertificateStart["ca"], r.CertificateExpiry["ca"] = start.Unix(), end.Unix()
	}
	if c := n.opts.Credentials; c != nil {
		r.CertificateStart["node"], r.CertificateExpiry["node"] = c.NotBefore().Unix(), c.NotAfter().Unix()
	}
	if f := n.servicesReport.Load(); f != nil {
		(*f)(r)
	}
}
