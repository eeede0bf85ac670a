package health

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// blockedAfter is how long a node with a stalled disk waits for its own report. It leaves time
// to respond within AskTime.
const blockedAfter = AskTime / 2

// Server answers requests for a node's report.
type Server struct {
	source  Source
	blocked atomic.Int32 // reports that a stalled disk is holding up

	mu      sync.Mutex
	closed  bool
	running sync.WaitGroup
}

// Serve registers the call that reports s.
func Serve(f fabric.Fabric, s Source) *Server {
	srv := &Server{source: s}
	rpc.HealthReport.Handle(f, srv.handle)
	return srv
}

// Close rejects further requests and waits for the running ones, which read the node's stores.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.running.Wait()
	return nil
}

func (s *Server) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.running.Add(1)
	}
	return !s.closed
}

func (s *Server) handle(ctx context.Context, _ fabric.Peer, _ *pb.Empty) (*pb.ReportReply, error) {
	if !s.begin() {
		return nil, store.Errorf(store.KindUnavailable, "report", "the node is stopping")
	}
	defer s.running.Done()
	stalls := s.source.Stalls()
	r := s.unlessBlocked(len(stalls) > 0, func() *pb.ReportReply { return s.source.report(ctx, stalls) })
	if r == nil {
		r = s.source.basics(stalls)
		r.Blocked = true
	}
	// The clocks are read last, so that they are as new as the answer.
	r.ClockMs, r.ClusterMs = s.source.Clock.System().UnixMilli(), s.source.Clock.Now().UnixMilli()
	return r, nil
}

// unlessBlocked returns the result of report, or nil if a stalled disk holds it up. While one
// report is held up, no further one is started.
func (s *Server) unlessBlocked(stalled bool, report func() *pb.ReportReply) *pb.ReportReply {
	if !stalled {
		return report()
	}
	if s.blocked.Load() > 0 {
		return nil
	}
	done := make(chan *pb.ReportReply, 1)
	s.running.Go(func() { done <- report() })
	select {
	case r := <-done:
		return r
	case <-time.After(blockedAfter):
	}
	s.blocked.Add(1)
	s.running.Go(func() {
		<-done
		s.blocked.Add(-1)
	})
	return nil
}
