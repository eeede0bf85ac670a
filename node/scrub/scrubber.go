package scrub

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/journal"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a scrubber works with.
type Config struct {
	Interval time.Duration // in which every shard is read
	Local    *data.Server
	Remote   *data.Client
	Blobs    *blob.Client
	Root     *root.Client
	Filler   *fill.Filler
	Rows     *meta.Client
	Refs     func(context.Context, meta.RefVisitor) error // scans all metadata
	Logger   *slog.Logger
	Retries  store.Retries // may be nil

	Journals *journal.Server // of the node's disks
	Logs     store.Journals  // of the cluster
	Needs    NeedsFunc

	Host   *raftgroup.Host
	Groups func() []*raftgroup.Group // the node's replicas
	Clock  func() time.Time          // the one that Host has
}

// track returns the task of a loop on a disk.
func (c Config) track(kind string, id placement.DiskID) retry.Task {
	return retry.Track(c.Retries, kind, fmt.Sprint("disk ", id))
}

// Scrubber scrubs the disks and the metadata of a node. It owns up to four goroutines for each
// disk, and one that schedules the comparisons of the groups that the node leads.
type Scrubber struct {
	cfg    Config
	mu     sync.Mutex
	disks  map[placement.DiskID]jobs
	life   context.Context
	cancel context.CancelFunc
	done   parallel.Group
}

type jobs struct {
	reader   *reader
	comparer *comparer
	journal  *journalScrub
	stop     context.CancelFunc
}

// Start begins to scrub the disks that have their numbers.
func Start(cfg Config) *Scrubber {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Scrubber{cfg: cfg, disks: map[placement.DiskID]jobs{}, life: ctx, cancel: cancel}
	s.Refresh()
	s.done.Go(func() { newMetadataScrub(cfg).run(ctx) })
	return s
}

// Refresh follows the disks that were opened or closed since the last call.
func (s *Scrubber) Refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()
	open := s.cfg.Local.ByID()
	for id, j := range s.disks {
		if open[id] != j.comparer.disk {
			j.stop()
			delete(s.disks, id)
		}
	}
	for id, d := range open {
		if _, ok := s.disks[id]; ok || s.life.Err() != nil {
			continue
		}
		ctx, stop := context.WithCancel(s.life)
		j := jobs{newReader(d, s.cfg.Interval, s.cfg.Filler.Mend), newComparer(s.cfg, id, d), newJournalScrub(s.cfg, id), stop}
		j.reader.task = s.cfg.track("scrub", id)
		s.disks[id] = j
		s.done.Go(func() { j.reader.run(ctx) })
		s.done.Go(func() { j.comparer.compareOpened(ctx) })
		s.done.Go(func() { j.comparer.run(ctx) })
		s.done.Go(func() { j.journal.run(ctx) })
	}
}

func (s *Scrubber) jobsOf(id placement.DiskID) (jobs, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	j, ok := s.disks[id]
	return j, ok
}

// Close ends the work.
func (s *Scrubber) Close() {
	s.cancel()
	s.done.Wait()
}

// reportedFindings is how many of a disk's newest findings are in its report.
const reportedFindings = 16

// Report describes the scrub of a disk; nil if the disk is not here.
func (s *Scrubber) Report(id placement.DiskID) *pb.ScrubReport {
	j, ok := s.jobsOf(id)
	if !ok {
		return nil
	}
	d := j.comparer.disk
	r := j.reader.report()
	r.Comparison, r.Mend, r.Found = j.comparer.report(), s.cfg.Filler.Unmended(id), d.Found()
	r.Journal = j.journal.report()
	findings, _, err := d.Findings(r.Found - min(r.Found, reportedFindings))
	if err != nil {
		r.Error = err.Error()
	}
	for _, f := range findings {
		out := &pb.FindingReport{AtMs: f.At.UnixMilli(), Cause: f.Cause.String(), By: f.By.String(), Open: f.Open}
		out.Segment, out.Offset = f.Where()
		if f.Shard.Blob != (store.BlobID{}) {
			out.Shard = f.Shard.String()
		}
		r.Findings = append(r.Findings, out)
	}
	return r
}

// Serve registers the calls that [SetSpeed] and [SetMetadataSpeed] make.
func (s *Scrubber) Serve(f fabric.Fabric) {
	rpc.ScrubSetSpeed.Handle(f, s.setSpeed)
	rpc.ScrubSetMetadataSpeed.Handle(f, s.setMetadataSpeed)
}

func (s *Scrubber) setSpeed(_ context.Context, _ fabric.Peer, r *pb.ScrubRequest) (*pb.Empty, error) {
	j, ok := s.jobsOf(placement.DiskID(r.Disk))
	if !ok {
		return nil, &store.Error{Op: "scrub", Kind: store.KindUnavailable, Resource: fmt.Sprintf("disk %d", r.Disk), Err: errors.New("it is not open")}
	}
	if err := j.reader.setSpeed(r.FullSpeed); err != nil {
		return nil, err
	}
	if r.FullSpeed {
		j.comparer.ask()
	}
	j.journal.setSpeed(r.FullSpeed)
	return nil, nil
}

// SetSpeed has a disk begin new passes over its shards and its journal at full speed, and
// a comparison; or, without full, go on at its usual pace. Reports show it once the call has returned.
func SetSpeed(ctx context.Context, f fabric.Fabric, to placement.NodeID, d placement.DiskID, full bool) error {
	_, err := rpc.ScrubSetSpeed.Call(ctx, f, to, &pb.ScrubRequest{Disk: uint32(d), FullSpeed: full})
	return err
}

// alarm is a sleep that others can end. Its capacity is 1.
type alarm chan struct{}

func (a alarm) ring() {
	select {
	case a <- struct{}{}:
	default: // it has rung already
	}
}

// millis returns a time for a report, where 0 is never.
func millis(t time.Time) int64 { return max(t.UnixMilli(), 0) }

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
