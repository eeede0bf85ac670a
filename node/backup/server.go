package backup

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// pageBytes of rows end a page.
	pageBytes = 2 << 20
	// pinIdle is how long a snapshot is kept that nobody reads.
	pinIdle = 15 * time.Minute
)

// Server keeps snapshots of a node's replicas while backups read them.
type Server struct {
	groups    func() []*raftgroup.Group
	killpoint killpoint.Hook

	mu   sync.RWMutex    // held for reading while a snapshot is read
	pins map[string]*pin // nil when closed
}

type pin struct {
	rows *raftgroup.Snapshot
	idle *time.Timer
}

// NewServer registers the calls. It must be closed before the groups are.
func NewServer(f fabric.Fabric, groups func() []*raftgroup.Group, hook killpoint.Hook) *Server {
	s := &Server{groups: groups, killpoint: hook, pins: map[string]*pin{}}
	rpc.BackupPin.Handle(f, s.pin)
	rpc.BackupRead.Handle(f, s.read)
	rpc.BackupRelease.Handle(f, func(_ context.Context, _ fabric.Peer, c *pb.BackupCall) (*pb.BackupCall, error) {
		s.release(c.Pin)
		return c, nil
	})
	return s
}

func (s *Server) pin(ctx context.Context, _ fabric.Peer, c *pb.BackupCall) (*pb.BackupPinned, error) {
	for _, g := range s.groups() {
		if uint32(g.ID()) != c.Group {
			continue
		}
		rows, err := g.ReadIndex(ctx)
		if err != nil {
			return nil, err
		}
		defer s.killpoint.At("backup/pinned")
		return &pb.BackupPinned{TimeMs: int64(g.Now())}, s.keep(c.Pin, rows)
	}
	return nil, store.Errorf(store.KindMoved, "pin snapshot", "group %d is not on this node", c.Group)
}

func (s *Server) keep(name string, rows *raftgroup.Snapshot) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pins == nil || s.pins[name] != nil {
		rows.Close()
		return store.Errorf(store.KindUnavailable, "pin snapshot", "the node is stopping, or already has a snapshot with this name")
	}
	s.pins[name] = &pin{rows, time.AfterFunc(pinIdle, func() { s.release(name) })}
	return nil
}

func (s *Server) read(_ context.Context, _ fabric.Peer, c *pb.BackupCall) (*pb.BackupPage, error) {
	defer s.killpoint.At("backup/page-read")
	s.mu.RLock()
	defer s.mu.RUnlock()
	p := s.pins[c.Pin]
	if p == nil {
		return nil, store.Errorf(store.KindUnavailable, "read snapshot", "its node was restarted, or it was not read for %v", pinIdle)
	}
	p.idle.Reset(pinIdle)
	it, err := p.rows.Iter(c.From, nil)
	if err != nil {
		return nil, err
	}
	page, size := &pb.BackupPage{}, 0
	for page.More = it.Next(); page.More && size < pageBytes; page.More = it.Next() {
		page.Rows = append(page.Rows, &pb.Row{Key: bytes.Clone(it.Key()), Value: bytes.Clone(it.Value())})
		size += len(it.Key()) + len(it.Value())
	}
	return page, it.Close()
}

func (s *Server) release(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.pins[name]; p != nil {
		p.close()
		delete(s.pins, name)
	}
}

func (p *pin) close() {
	p.idle.Stop()
	p.rows.Close()
}

// Close gives all snapshots back.
func (s *Server) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.pins {
		p.close()
	}
	s.pins = nil
	return nil
}
