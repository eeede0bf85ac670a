// Package oncrpc serves one version of an ONC RPC program (RFC 5531) over TCP, with AUTH_SYS.
//
// The calls of a connection run concurrently. Their memory is bounded for the whole server, and one
// client address gets at most a quarter of it. A client that is over its share is not read from, and one
// that stalls in the middle of a call or a reply is disconnected.
package oncrpc

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/internal/sockio"
)

// Limits of a server.
const (
	// MaxRecord bounds a call and a reply: 1 MiB of data with its headers.
	MaxRecord = 1<<20 + SmallRecord
	// SmallRecord is the size up to which a call never waits for large ones, and a reply needs no [Call.Reserve].
	SmallRecord = 8 << 10
	// MaxConnections is how many connections a server accepts.
	MaxConnections = 8192

	// transferTime is how long a call or a reply may take to cross the network.
	transferTime = 30 * time.Second
	// idleTime is how long a connection may have no call.
	idleTime = 6 * time.Minute
)

// Config describes a server.
type Config struct {
	Program, Version uint32
	// Procedures handle calls by their number. An error closes the connection without a reply, except
	// for [ErrGarbage]. The context ends with the connection.
	Procedures []func(context.Context, *Call) error
	// Proxies must begin each connection with a header of the PROXY protocol. Nobody else may.
	Proxies []netip.Prefix
	// Admit is called for each connection before it is read, with the address of its peer. An error closes it.
	Admit func(context.Context, net.Conn, netip.Addr) error
	// Known reports whether a client deserves memory of the pools. The calls of others run one at a time
	// and are cut short, which leaves enough to refuse them.
	Known func(context.Context, netip.Addr) bool
	// NewShared returns the state that the procedures keep for a connection.
	NewShared func() any
	Gate      *served.Gate // may be nil
	Logger    *slog.Logger
}

// Server serves the connections of a listener.
type Server struct {
	cfg         Config
	listener    net.Listener
	workers     workers
	budget      *budget
	connections atomic.Int64
	stop        context.CancelFunc
	running     sync.WaitGroup
}

// Serve accepts connections until [Server.Close].
func Serve(l net.Listener, cfg Config) *Server {
	ctx, stop := context.WithCancel(context.Background())
	s := &Server{cfg: cfg, listener: l, budget: newBudget(), workers: make(workers), stop: stop}
	for range keptWorkers {
		s.running.Go(func() { s.workers.serve(ctx) })
	}
	s.running.Go(func() { s.accept(ctx) })
	return s
}

// Connections returns how many are open.
func (s *Server) Connections() int { return int(s.connections.Load()) }

// Close closes all connections and waits for their calls, whose contexts end.
func (s *Server) Close() error {
	s.stop()
	err := s.listener.Close()
	s.running.Wait()
	return err
}

func (s *Server) accept(ctx context.Context) {
	for ctx.Err() == nil {
		socket, err := s.listener.Accept()
		if err != nil { // closed, or out of file descriptors
			_ = retry.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		s.running.Go(func() {
			defer socket.Close()
			defer s.connections.Add(-1)
			if s.connections.Add(1) > MaxConnections {
				return
			}
			err := s.serve(ctx, socket)
			s.cfg.Logger.Debug("RPC connection closed", "peer", socket.RemoteAddr().String(), "err", err)
		})
	}
}

// serve runs a connection, and returns why it has ended.
func (s *Server) serve(ctx context.Context, socket net.Conn) error {
	ctx, hangUp := context.WithCancelCause(ctx)
	defer hangUp(nil)
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	defer s.cfg.Gate.Guard(func() { hangUp(served.ErrShut) })()
	if err := s.cfg.Admit(ctx, socket, addressOf(socket.RemoteAddr())); err != nil {
		return err
	}
	in := bufio.NewReader(sockio.Wrap(socket))
	address, err := clientAddress(socket, in, s.cfg.Proxies)
	if err != nil {
		return err
	}
	share, err := s.budget.join(address)
	if err != nil {
		return err
	}
	defer s.budget.leave(address)
	c := &conn{cfg: &s.cfg, workers: s.workers, socket: socket, in: in, address: address, share: share, hangUp: hangUp, first: make(chan struct{}, 1)}
	c.run(ctx)
	return context.Cause(ctx)
}

// clientAddress returns the peer's address or, if the peer is a proxy, the one in its header.
func clientAddress(socket net.Conn, in *bufio.Reader, proxies []netip.Prefix) (netip.Addr, error) {
	peer := addressOf(socket.RemoteAddr())
	if !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(peer) }) {
		return peer, nil
	}
	if err := socket.SetReadDeadline(time.Now().Add(transferTime)); err != nil {
		return peer, err
	}
	header, err := proxyproto.Read(in)
	if err != nil {
		return peer, fmt.Errorf("read PROXY header: %w", err)
	}
	source := addressOf(header.SourceAddr)
	if header.Command.IsLocal() || !source.IsValid() { // a health check, which must not get the proxy's rights
		return netip.IPv4Unspecified(), nil
	}
	return source, nil
}

func addressOf(a net.Addr) netip.Addr {
	tcp, _ := a.(*net.TCPAddr)
	return tcp.AddrPort().Addr().Unmap().WithZone("")
}
