package fabric_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/peer"

	"github.com/cairn-storage/cairn/internal/catrust"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

const route fabric.Method = 0x0404

// streamPair is node 1 with a stream to node 2, through a relay that can cut the streams.
type streamPair struct {
	a, b     *fabric.GRPC
	listener net.Listener

	mu      sync.Mutex
	streams []net.Conn
}

func onStream(ctx context.Context) bool {
	_, grpc := peer.FromContext(ctx)
	return !grpc
}

func newStreamPair(t *testing.T) *streamPair {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	p := &streamPair{}
	var addr string
	p.a, _ = serve(t, ca, 1)
	p.b, addr = serve(t, ca, 2)
	p.listener, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { p.listener.Close() })
	go p.relay(addr)
	p.a.SetPeer(2, p.listener.Addr().String())
	p.b.Handle(route, func(ctx context.Context, from fabric.Peer, _ *fabric.Message) (*fabric.Message, error) {
		if onStream(ctx) && from.Node == 1 {
			return &fabric.Message{Head: []byte("stream")}, nil
		}
		return &fabric.Message{}, nil
	})
	p.awaitStream(t)
	return p
}

func (p *streamPair) relay(to string) {
	for {
		c, err := p.listener.Accept()
		if err != nil {
			return
		}
		s, err := net.Dial("tcp", to)
		if err != nil {
			c.Close()
			continue
		}
		hello := make([]byte, 16<<10)
		n, _ := c.Read(hello)
		if bytes.Contains(hello[:n], []byte("cairn-stream/1")) {
			p.mu.Lock()
			p.streams = append(p.streams, c)
			p.mu.Unlock()
		}
		s.Write(hello[:n])
		go func() { io.Copy(s, c); s.Close() }()
		go func() { io.Copy(c, s); c.Close() }()
	}
}

func (p *streamPair) cutStreams() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.streams {
		c.Close()
	}
}

func (p *streamPair) call(ctx context.Context, m fabric.Method, head []byte, body ...[]byte) (*fabric.Message, error) {
	return p.a.Call(ctx, 2, m, &fabric.Message{Head: head, Body: body, PlainStream: true})
}

func (p *streamPair) awaitStream(t *testing.T) {
	require.Eventually(t, func() bool {
		reply, err := p.call(t.Context(), route, nil)
		return err == nil && string(reply.Head) == "stream"
	}, time.Minute, time.Millisecond)
}

func TestStreamCarriesAnySize(t *testing.T) {
	p := newStreamPair(t)
	p.b.Handle(echo, func(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		if !onStream(ctx) {
			return nil, io.ErrUnexpectedEOF
		}
		return &fabric.Message{Head: req.Head, Body: req.Body}, nil
	})
	for _, n := range []int{0, 1, 16<<10 - 16, 16<<10 - 15, 16 << 10, 48 << 10, 1<<20 + 7, 17 << 20} {
		body := make([]byte, n)
		rand.Read(body)
		for _, head := range [][]byte{nil, body[:min(n, 70_000)]} {
			reply, err := p.call(t.Context(), echo, head, body[:n/3], nil, body[n/3:])
			require.NoError(t, err)
			require.True(t, bytes.Equal(head, reply.Head) && bytes.Equal(body, bytes.Join(reply.Body, nil)), "%d bytes", n)
			reply.Release()
		}
	}
	_, err := p.call(t.Context(), echo, nil, make([]byte, 41<<20))
	require.Equal(t, store.KindTooLarge, store.KindOf(err))
}

func TestStreamCarriesErrorsAndDeadlines(t *testing.T) {
	p := newStreamPair(t)
	p.b.Handle(fail, func(ctx context.Context, _ fabric.Peer, _ *fabric.Message) (*fabric.Message, error) {
		if deadline, _ := ctx.Deadline(); !onStream(ctx) || time.Until(deadline) > 8*time.Second {
			return &fabric.Message{}, nil
		}
		return nil, &store.Error{Op: "x", Kind: store.KindNoSpace, Reason: "r"}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	_, err := p.call(ctx, fail, nil)
	require.Equal(t, store.KindNoSpace, store.KindOf(err))
	require.Equal(t, "r", store.ReasonOf(err))
}

func TestOtherCallsAvoidStreams(t *testing.T) {
	reply, err := newStreamPair(t).a.Call(t.Context(), 2, route, &fabric.Message{})
	require.NoError(t, err)
	require.Empty(t, reply.Head)
}

// No call may get the reply to a canceled one, wherever the cancellation falls.
func TestRepliesStayWithTheirCalls(t *testing.T) {
	p := newStreamPair(t)
	handleEcho(p.b)
	var wg sync.WaitGroup
	for worker := range 8 {
		wg.Go(func() {
			for i := range 200 {
				want := bytes.Repeat([]byte{byte(worker), byte(i)}, 1<<(i%18))
				ctx, cancel := context.WithCancel(t.Context())
				if i%2 == 0 {
					time.AfterFunc(time.Duration(i)*5*time.Microsecond, cancel)
				}
				reply, err := p.call(ctx, echo, nil, want)
				if err != nil && ctx.Err() == nil || err == nil && !bytes.Equal(want, bytes.Join(reply.Body, nil)) {
					t.Errorf("call %d of worker %d: wrong reply, or %v", i, worker, err)
				}
				reply.Release()
				cancel()
			}
		})
	}
	wg.Wait()
}

func TestCanceledCallLeavesItsStreamUsable(t *testing.T) {
	p := newStreamPair(t)
	ctx, cancel := context.WithCancel(t.Context())
	proceed, freed := make(chan struct{}), make(chan struct{})
	p.b.Handle(block, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		cancel()
		<-proceed
		return &fabric.Message{Body: [][]byte{make([]byte, bulk)}, OnFree: func() { close(freed) }}, nil
	})
	_, err := p.call(ctx, block, nil)
	require.Equal(t, store.KindCanceled, store.KindOf(err))
	p.listener.Close() // there is no other stream to be had
	close(proceed)
	<-freed
	p.awaitStream(t)
}

func TestBrokenStreamIsRepeatedOverGRPC(t *testing.T) {
	for name, second := range map[string]error{"succeeds": nil, "fails": &store.Error{Op: "x", Kind: store.KindMoved}} {
		t.Run(name, func(t *testing.T) {
			p := newStreamPair(t)
			p.b.Handle(echo, func(ctx context.Context, _ fabric.Peer, _ *fabric.Message) (*fabric.Message, error) {
				if onStream(ctx) {
					p.cutStreams()
				}
				return &fabric.Message{}, second
			})
			_, err := p.call(t.Context(), echo, nil)
			if second == nil {
				require.NoError(t, err)
			} else {
				require.Equal(t, store.KindTimeout, store.KindOf(err), "the first try was executed")
			}
		})
	}
}

func TestStreamsNeedAMembersCertificate(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	_, addr := serve(t, ca, 2)
	fingerprint, err := pki.Fingerprint(ca.CertPEM)
	require.NoError(t, err)
	cfg := catrust.TrustCA(fingerprint)
	cfg.NextProtos = []string{"cairn-stream/1"}
	conn, err := tls.Dial("tcp", addr, cfg)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}
