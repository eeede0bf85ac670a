package upload

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// pinIdle is how long a snapshot is kept that nobody polls.
	pinIdle = 3 * time.Minute
	// pollWait is how long a poll waits for the end of an upload.
	pollWait = time.Second
	// shortPin is how long a snapshot may keep space on a metadata disk that is nearly full.
	shortPin = 5 * time.Minute
)

// Source is what a node uploads from.
type Source struct {
	Meta     *meta.Server
	Blobs    *blob.Client
	Machines []store.Machine
	Key      [32]byte // of the cluster
	View     *root.View
	// Slowdown returns the p99 of the cluster's clients in percent of the usual one, or 0 without clients.
	Slowdown func() uint32
	// Short reports whether the metadata disk is nearly full.
	Short func() bool
}

// Server uploads the snapshots of the groups that its node leads.
type Server struct {
	source   Source
	throttle *throttle
	life     context.Context
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex
	pins map[string]*pin
}

// pin is a snapshot and its upload.
type pin struct {
	began   time.Time
	cancel  context.CancelFunc
	idle    *time.Timer
	request chan *pb.OffsiteUpload // only the first counts
	link    *target.Link
	rows    atomic.Int64

	done   chan struct{} // closed when the fields below are set
	result *pb.OffsiteGroup
	err    error
}

// Serve registers the calls. Close the server before the groups.
func Serve(f fabric.Fabric, source Source) *Server {
	s := &Server{source: source, throttle: newThrottle(source.Slowdown), pins: map[string]*pin{}}
	s.life, s.stop = context.WithCancel(context.Background())
	rpc.OffsitePin.Handle(f, s.pin)
	rpc.OffsiteStart.Handle(f, s.start)
	rpc.OffsitePoll.Handle(f, s.poll)
	rpc.OffsiteRelease.Handle(f, s.release)
	return s
}

// Close cancels all uploads and waits for them.
func (s *Server) Close() error {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.running.Wait()
	return nil
}

var errNoPin = store.Errorf(store.KindUnavailable, "upload a snapshot", "its node was restarted, or lost contact with the others")

func (s *Server) pin(ctx context.Context, _ fabric.Peer, c *pb.BackupCall) (*pb.BackupPinned, error) {
	export, err := s.source.Meta.Export(ctx, c.Group)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() != nil || s.pins[c.Pin] != nil {
		export.Close()
		return nil, errNoPin
	}
	life, cancel := context.WithCancel(s.life)
	p := &pin{
		began: time.Now(), cancel: cancel, idle: time.AfterFunc(pinIdle, cancel),
		request: make(chan *pb.OffsiteUpload, 1), link: target.NewLink(0), done: make(chan struct{}),
	}
	s.pins[c.Pin] = p
	s.running.Go(func() {
		p.result, p.err = s.upload(life, p, export)
		export.Close()
		close(p.done)
		<-life.Done()
		p.idle.Stop()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.pins, c.Pin)
	})
	return &pb.BackupPinned{TimeMs: int64(export.Time)}, nil
}

// upload waits for the request, and carries it out.
func (s *Server) upload(ctx context.Context, p *pin, export *meta.Export) (*pb.OffsiteGroup, error) {
	select {
	case <-ctx.Done():
		return nil, errNoPin
	case r := <-p.request:
		to, err := s.open(ctx, r, p.link)
		if err != nil {
			return nil, err
		}
		g := &groupUpload{source: s.source, throttle: s.throttle, export: export, request: r, rows: &p.rows, to: to}
		return g.run(ctx)
	}
}

func (s *Server) open(ctx context.Context, r *pb.OffsiteUpload, link *target.Link) (none archive.Archive, _ error) {
	keys, err := record.KeysOf(s.source.View, s.source.Key)
	if err != nil {
		return none, err
	}
	to, err := target.Open(ctx, target.Location{URL: r.Target, Endpoint: r.Endpoint})
	if err != nil {
		return none, err
	}
	a, err := archive.New(link.To(to), r.Folder, keys)
	if err != nil {
		return none, err
	}
	return a.Mending(ctx)
}

func (s *Server) find(name string) (*pin, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.pins[name]
	if p == nil {
		return nil, errNoPin
	}
	p.idle.Reset(pinIdle)
	return p, nil
}

func (s *Server) start(_ context.Context, _ fabric.Peer, r *pb.OffsiteUpload) (*pb.Empty, error) {
	p, err := s.find(r.Pin)
	if err != nil {
		return nil, err
	}
	p.link.Limit(r.BytesPerSecond)
	select {
	case p.request <- r:
	default:
	}
	return nil, nil
}

func (s *Server) poll(ctx context.Context, _ fabric.Peer, r *pb.OffsitePoll) (*pb.OffsiteProgress, error) {
	p, err := s.find(r.Pin)
	if err != nil {
		return nil, err
	}
	p.link.Limit(r.BytesPerSecond)
	if s.source.Short() && time.Since(p.began) > shortPin {
		return nil, Again("its metadata disk is nearly full")
	}
	progress := &pb.OffsiteProgress{}
	select {
	case <-p.done:
		progress.Done, err = p.result, p.err
	case <-time.After(pollWait):
	case <-ctx.Done():
	}
	progress.Rows = p.rows.Load()
	progress.SentBytes = p.link.Sent()
	return progress, err
}

func (s *Server) release(_ context.Context, _ fabric.Peer, c *pb.BackupCall) (*pb.BackupCall, error) {
	if p, err := s.find(c.Pin); err == nil {
		p.cancel()
	}
	return c, nil
}
