package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/writeprobe"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// writeProbes watches the metadata disk and the open data disks of a node.
type writeProbes struct {
	headroom diskfs.Headroom
	meta     *writeprobe.Probe
	mirror   *mirror.FS // may be nil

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
	p := &writeProbes{meta: writeprobe.ForMetadata(n.metaFS(), metaDir(n.cfg)), mirror: n.mirror.fs, disks: map[*disk.Disk]diskProbe{}}
	n.running.Go(func() { p.meta.Run(ctx) })
	n.running.Go(func() {
		for retry.Sleep(ctx, writeprobe.Interval) == nil {
			p.headroom.Sample()
			p.follow(ctx, n.disks.data, &n.running)
		}
	})
	n.disks.writeProbes.Store(p)
	return p
}

// follow starts probes of the disks that were opened, and stops those of disks that were closed
// or have failed.
func (p *writeProbes) follow(ctx context.Context, server *data.Server, running *sync.WaitGroup) {
	open := server.ByID()
	p.mu.Lock()
	defer p.mu.Unlock()
	for d, probe := range p.disks {
		if open[probe.id] != d || !worthProbing(d) {
			probe.stop()
			server.Watch(d, func() bool { return false })
			delete(p.disks, d)
		}
	}
	for id, d := range open {
		if _, probed := p.disks[d]; probed || !worthProbing(d) {
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		probe := diskProbe{Probe: writeprobe.ForData(d.FS(), d.Denied), id: id, stop: stop}
		p.disks[d] = probe
		server.Watch(d, probe.Stalled)
		running.Go(func() { probe.Run(ctx) })
	}
}

// worthProbing is false for a disk that has failed or is suspended by a shortage: its heartbeat
// says so. One whose writes are denied counts as hung, because that does not pass by itself.
func worthProbing(d *disk.Disk) bool { return d.Failed() == nil || d.Denied() != nil }

// noteReadOnly says so in the heartbeats of disks that hang because their filesystem is read-only.
func (p *writeProbes) noteReadOnly(beats []*pb.DiskBeat) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, probe := range p.disks {
		_, cause := probe.Stall()
		i := slices.IndexFunc(beats, func(b *pb.DiskBeat) bool { return placement.DiskID(b.Disk) == probe.id })
		if i >= 0 && beats[i].Hung && errors.Is(cause, syscall.EROFS) {
			beats[i].Why = root.ReadOnlyReason
		}
	}
}

// mirrorStall returns a report for the metadata disk while its writes wait for the mirror, or nil.
func (p *writeProbes) mirrorStall() *pb.StallReport {
	if p.mirror == nil {
		return nil
	}
	stalled, path := p.mirror.Stall()
	if stalled == 0 {
		return nil
	}
	return &pb.StallReport{ForMs: stalled.Milliseconds(), Mirror: path}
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
	if waiting := p.mirrorStall(); waiting != nil {
		reports = append(reports, waiting)
	} else {
		add(0, p.meta)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, probe := range p.disks {
		add(probe.id, probe.Probe)
	}
	slices.SortFunc(reports, func(a, b *pb.StallReport) int { return cmp.Compare(a.Disk, b.Disk) })
	return reports
}
