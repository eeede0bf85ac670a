package fabric

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// bulkConns is the number of connections a peer that bulk calls are spread
// over: one connection is one reader goroutine, and saturates before a core does.
const bulkConns = 3

// peerConns are the connections to one peer: the first for control traffic, so
// that a heartbeat never queues behind a shard, the next for the rest, and one each for probes and
// pings. A large packet that is lost jams its connection.
type peerConns struct {
	addr string
	tls  *tls.Config
	next atomic.Uint32

	reserve    *reserve
	streams    *streamPool
	endStreams context.CancelFunc

	mu    sync.Mutex
	conns [1 + bulkConns + 2]*grpc.ClientConn
}

func newPeerConns(addr string, cfg *tls.Config, r *reserve) *peerConns {
	life, end := context.WithCancel(context.Background())
	return &peerConns{addr: addr, tls: cfg, reserve: r, streams: &streamPool{addr: addr, tls: cfg, life: life}, endStreams: end}
}

// call uses a stream if the request allows it and one is idle. gRPC takes all other calls, and
// repeats those whose stream broke.
func (p *peerConns) call(ctx context.Context, to placement.NodeID, m Method, req *Message) (*Message, error) {
	var s *pooledStream
	if req.PlainStream && ctx.Err() == nil && fitsStream(len(req.Head), req.BodyLen()) {
		s = p.streams.take()
	}
	if s == nil {
		return p.callGRPC(ctx, to, m, req)
	}
	h, reply, broken := p.streams.call(ctx, s, m, req)
	switch {
	case broken == nil && h.status == statusError:
		defer reply.Release()
		return nil, store.DecodeError(reply.Head)
	case broken == nil:
		return reply, nil
	case ctx.Err() != nil:
		return nil, callEnded(to, ctx.Err())
	case p.streams.life.Err() != nil:
		return nil, brokenCall(to, broken)
	}
	reply, err := p.callGRPC(ctx, to, m, req)
	if err != nil {
		return nil, repeatFailed(ctx, to, broken, err)
	}
	return reply, nil
}

func (p *peerConns) callGRPC(ctx context.Context, to placement.NodeID, m Method, req *Message) (*Message, error) {
	conn, err := p.conn(m)
	if err != nil {
		return nil, Unreachable(to, err.Error())
	}
	return invoke(ctx, conn, to, m, req)
}

// conn returns the connection for a method, making it if needed.
func (p *peerConns) conn(m Method) (*grpc.ClientConn, error) {
	i := 0
	switch {
	case m>>8 == probeMethods:
		i = bulkConns + 1
	case m>>8 == pingMethods:
		i = bulkConns + 2
	case !m.Control():
		i = 1 + int(p.next.Add(1)%bulkConns)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns[i] == nil {
		c, err := dial(p.addr, p.tls, p.reserve)
		if err != nil {
			return nil, err
		}
		p.conns[i] = c
	}
	return p.conns[i], nil
}

func (p *peerConns) close() {
	p.endStreams()
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, c := range p.conns {
		if c != nil {
			c.Close()
			p.conns[i] = nil
		}
	}
}

// dial makes a connection that reconnects by itself, at least once a second: a
// node that comes back must be usable at once.
func dial(addr string, cfg *tls.Config, r *reserve) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+addr,
		grpc.WithTransportCredentials(newPackedTLS(cfg)), experimental.WithBufferPool(received),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec{}),
			grpc.MaxCallRecvMsgSize(maxMessage), grpc.MaxCallSendMsgSize(maxMessage)),
		grpc.WithInitialWindowSize(streamWindow), grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithReadBufferSize(0), grpc.WithWriteBufferSize(ioBuffer), grpc.WithSharedWriteBuffer(true),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 2 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithDisableServiceConfig(), grpc.WithNoProxy(), grpc.WithContextDialer(r.dial),
	)
}

// A connection on which nothing has come for keepaliveTime is asked for a sign of
// life, and given up, with the calls on it, if none comes within keepaliveTimeout.
const (
	keepaliveTime    = 10 * time.Second
	keepaliveTimeout = 4 * time.Second
)

// NodeName is the DNS name in a node's certificate. The server's is checked
// against the node that is called, the client's tells who calls.
func NodeName(id placement.NodeID) string { return fmt.Sprintf("node-%d.cairn", id) }

func nodeOfCert(c *x509.Certificate) (placement.NodeID, bool) {
	for _, name := range c.DNSNames {
		if id, ok := nodeOfName(name); ok {
			return id, true
		}
	}
	return 0, false
}

// nodeOfName reads what NodeName wrote.
func nodeOfName(name string) (placement.NodeID, bool) {
	num, ok := strings.CutSuffix(name, ".cairn")
	n, err := strconv.ParseUint(strings.TrimPrefix(num, "node-"), 10, 32)
	return placement.NodeID(n), ok && err == nil
}

func clientTLS(base *tls.Config, id placement.NodeID) *tls.Config {
	cfg := base.Clone()
	cfg.ServerName = NodeName(id)
	return cfg
}

// CallOpen calls an open method of the node at addr, whose identity is checked
// by cfg alone. A node that has no certificate yet joins this way.
func CallOpen(ctx context.Context, addr string, cfg *tls.Config, m Method, req *Message) (*Message, error) {
	conn, err := dial(addr, cfg, &reserve{})
	if err != nil {
		return nil, Unreachable(0, err.Error())
	}
	defer conn.Close()
	return invoke(ctx, conn, 0, m, req)
}

// repeatFailed is the error of a call that broke off and then failed. Whatever the second try
// says, the first one may have been executed.
func repeatFailed(ctx context.Context, to placement.NodeID, first, second error) error {
	if ctx.Err() != nil {
		return callEnded(to, ctx.Err())
	}
	e := Failed(to, store.KindTimeout, fmt.Errorf("%v; then %v", first, second))
	if store.ReasonOf(second) == store.ReasonRefused {
		e.Reason = store.ReasonRefused
	}
	return e
}

// brokenCall is the error of a call that was sent and got no reply.
func brokenCall(to placement.NodeID, err error) error {
	switch status.Code(err) {
	case codes.ResourceExhausted:
		return store.Errorf(store.KindTooLarge, "call", "node %d: %w", to, err)
	case codes.Canceled:
		return callEnded(to, context.Canceled)
	}
	return Failed(to, store.KindTimeout, err)
}
