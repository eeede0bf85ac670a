package nbd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/store"
)

// errClosed is why connections end when the server does.
var errClosed = &store.Error{Op: "serve nbd", Kind: store.KindUnavailable, Err: errors.New("the server has shut down")}

// Server speaks NBD on connections. Make one with [NewServer]; its methods may
// be called concurrently.
type Server struct {
	cfg    Config
	memory *semaphore.Weighted // payload bytes of all connections

	draining atomic.Bool
	pulse    pulse

	mu struct {
		sync.Mutex
		lastConn  uint64
		conns     map[uint64]*connection
		listeners map[net.Listener]struct{}
	}
	running sync.WaitGroup // connections and Serve calls; Add under mu, before draining
}

// NewServer returns a server that does nothing yet.
func NewServer(cfg Config) (*Server, error) {
	cfg.setDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.TLS.Config != nil {
		cfg.TLS.Config = serverTLS(cfg.TLS.Config)
	}
	return newServer(cfg), nil
}

func newServer(cfg Config) *Server {
	s := &Server{cfg: cfg, memory: semaphore.NewWeighted(cfg.Limits.Memory)}
	s.mu.conns = map[uint64]*connection{}
	s.mu.listeners = map[net.Listener]struct{}{}
	s.pulse.start = time.Now()
	s.pulse.timer = time.AfterFunc(time.Hour, s.beat)
	s.pulse.timer.Stop()
	return s
}

// Serve accepts connections from l until the server shuts down, which returns
// nil, or l fails. It closes l.
func (s *Server) Serve(l net.Listener) error {
	defer l.Close()
	if !s.enter(func() { s.mu.listeners[l] = struct{}{} }) {
		return nil
	}
	defer s.leave(func() { delete(s.mu.listeners, l) })
	for {
		conn, err := l.Accept()
		switch {
		case err == nil:
			s.start(conn)
		case s.draining.Load():
			return nil
		case isExhaustion(err):
			// Out of descriptors: wait for connections to end.
			time.Sleep(50 * time.Millisecond)
		default:
			return fmt.Errorf("accept on %s: %w", l.Addr(), err)
		}
	}
}

// ServeConn speaks with one client and returns when the connection is closed
// and its attachment has ended.
func (s *Server) ServeConn(conn net.Conn) {
	if c := s.register(conn); c != nil {
		defer s.forget(c)
		c.serve()
	}
}

func (s *Server) start(conn net.Conn) {
	if c := s.register(conn); c != nil {
		go func() {
			defer s.forget(c)
			c.serve()
		}()
	}
}

// enter counts a goroutine of the server and runs f under the lock, unless the
// server is shutting down.
func (s *Server) enter(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining.Load() {
		return false
	}
	s.running.Add(1)
	f()
	return true
}

func (s *Server) leave(f func()) {
	s.mu.Lock()
	f()
	s.mu.Unlock()
	s.running.Done()
}

// register makes a connection of conn, or closes it and returns nil.
func (s *Server) register(conn net.Conn) *connection {
	var c *connection
	entered := s.enter(func() {
		if len(s.mu.conns) >= s.cfg.Limits.Connections {
			return
		}
		if len(s.mu.conns) == 0 {
			s.pulse.note()
			s.pulse.timer.Reset(beat)
		}
		s.mu.lastConn++
		c = newConnection(s, conn, s.mu.lastConn)
		s.mu.conns[c.peer.Conn] = c
	})
	switch {
	case c != nil:
		return c
	case entered:
		s.running.Done()
		s.cfg.Logger.Warn("nbd: connection rejected: too many connections", "limit", s.cfg.Limits.Connections, "remote", remoteOf(conn))
	}
	conn.Close()
	return nil
}

func (s *Server) forget(c *connection) {
	s.leave(func() {
		if delete(s.mu.conns, c.peer.Conn); len(s.mu.conns) == 0 {
			s.pulse.timer.Stop()
		}
	})
}

// Shutdown stops accepting and reading, lets what is in flight finish and be
// answered, and returns when every connection is closed and every export detached.
// Requests that were not read get no reply, as after a crash. When ctx ends first,
// the rest is cut as by Close, and ctx's error returned.
func (s *Server) Shutdown(ctx context.Context) error {
	s.mu.Lock()
	s.draining.Store(true)
	for l := range s.mu.listeners {
		l.Close()
	}
	for _, c := range s.mu.conns {
		c.deadline.drain(time.Now())
	}
	s.mu.Unlock()

	ended := make(chan struct{})
	go func() { s.running.Wait(); close(ended) }()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		s.cutAll()
		<-ended
		return context.Cause(ctx)
	}
}

// Close cuts every connection and returns when all have ended.
func (s *Server) Close() error {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.Shutdown(ctx)
	return nil
}

func (s *Server) cutAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.mu.conns {
		c.cut(errClosed)
	}
}
