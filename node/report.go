package node

import (
	"context"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/node/worker"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// serveReport answers those who ask how this node is.
func (n *Node) serveReport(ctx context.Context) {
	server := health.Serve(n.fabric, health.Source{
		Node: n.id.Node, Build: Version, Started: n.started, Clock: n.clock,
		Incarnation: n.id.Incarnation, Stalls: n.startWriteProbes(ctx).stalls,
		Host: n.host, Groups: n.Groups, Disks: n.data.ByID, Journal: n.holders.Stats, View: n.root.View(),
		Owed: n.owed, Mirror: n.mirrorState, Uncompared: n.uncompared,
		Complete: func(r *pb.ReportReply) {
			r.SplitFrom = n.fence.givenUp.splitFrom()
			if err := n.missingMirrorDisk(); err != nil && n.isReady() {
				r.CollectionHeld = err.Error()
			}
			if n.ClusterVersion() >= version.V4 {
				r.MetaDrive = n.layout.dirDrive
			}
			r.UnrecordedDrains = n.unrecordedDrains()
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
	if n.ClusterVersion() < version.V4 || n.data.IsNew(d) {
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

// Groups returns the node's replicas, that of the root group first.
func (n *Node) Groups() []*raftgroup.Group {
	groups := n.meta.Groups()
	if g := n.rootServer.Raft(); g != nil {
		groups = append([]*raftgroup.Group{g}, groups...)
	}
	return groups
}

func (n *Node) isReady() bool {
	select {
	case <-n.ready:
		return true
	default:
		return false
	}
}

// Fabric returns the node's connection to the others.
func (n *Node) Fabric() fabric.Fabric { return n.fabric }
