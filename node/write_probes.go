package node

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/writeprobe"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// writeProbes watches the metadata disk and the open data disks of a node.
type writeProbes struct {
	meta *writeprobe.Probe

	mu    sync.Mutex
	disks map[*disk.Disk]diskProbe
}

type diskProbe struct {
	*writeprobe.Probe
	id   placement.DiskID
	stop context.CancelFunc
}

// startWriteProbes starts probes that run until ctx ends.
func (n *Node) startWriteProbes(ctx context.Context) *writeProbes {
	p := &writeProbes{meta: writeprobe.ForMetadata(n.metaFS(), metaDir(n.cfg)), disks: map[*disk.Disk]diskProbe{}}
	n.running.Go(func() { p.meta.Run(ctx) })
	n.running.Go(func() {
		for retry.Sleep(ctx, writeprobe.Interval) == nil {
			p.follow(ctx, n.data.ByID(), &n.running)
		}
	})
	n.probes.Store(p)
	return p
}

// markHung marks the beats of the disks that complete no writes.
func (p *writeProbes) markHung(beats []*pb.DiskBeat) {
	stalls := p.stalls()
	for _, b := range beats {
		b.Hung = b.Disk != 0 && slices.ContainsFunc(stalls, func(s *pb.StallReport) bool { return s.Disk == b.Disk })
	}
}

// follow starts probes of the disks that were opened, and stops those of disks that were closed
// or have failed.
func (p *writeProbes) follow(ctx context.Context, open map[placement.DiskID]*disk.Disk, running *sync.WaitGroup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for d, probe := range p.disks {
		if open[probe.id] != d || d.Failed() != nil {
			probe.stop()
			delete(p.disks, d)
		}
	}
	for id, d := range open {
		if _, probed := p.disks[d]; probed || d.Failed() != nil {
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		probe := diskProbe{Probe: writeprobe.ForData(d.FS()), id: id, stop: stop}
		p.disks[d] = probe
		running.Go(func() { probe.Run(ctx) })
	}
}

// stalls returns the disks that complete no writes. It waits for no I/O.
func (p *writeProbes) stalls() (reports []*pb.StallReport) {
	add := func(id placement.DiskID, probe *writeprobe.Probe) {
		stalled, cause := probe.Stall()
		if stalled == 0 {
			return
		}
		r := &pb.StallReport{Disk: uint32(id), ForMs: stalled.Milliseconds()}
		if cause != nil {
			r.Error = cause.Error()
		}
		reports = append(reports, r)
	}
	add(0, p.meta)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, probe := range p.disks {
		add(probe.id, probe.Probe)
	}
	slices.SortFunc(reports, func(a, b *pb.StallReport) int { return cmp.Compare(a.Disk, b.Disk) })
	return reports
}
