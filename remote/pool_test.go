package remote

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/remote/protocol"
)

// poolAt returns a pool, a server with that handler, and the number of connections made to it.
func poolAt(t *testing.T, h http.HandlerFunc) (*pool, *httptest.Server, *atomic.Int64) {
	s, dials := httptest.NewTLSServer(h), new(atomic.Int64)
	p := &pool{slots: map[lane]chan struct{}{}, settings: &http.Transport{
		TLSClientConfig:     s.Client().Transport.(*http.Transport).TLSClientConfig,
		TLSHandshakeTimeout: time.Minute, IdleConnTimeout: time.Minute, MaxConnsPerHost: 1,
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			dials.Add(1)
			return new(net.Dialer).DialContext(ctx, network, addr)
		},
	}}
	t.Cleanup(func() {
		p.closeIf(func(*pooledConn) bool { return true })
		s.Close()
	})
	return p, s, dials
}

func postTo(ctx context.Context, p *pool, s *httptest.Server, body []byte) (got string, err error) {
	err = p.do(ctx, &post{lane: lane{node: s.Listener.Addr().String()}, path: "/", body: [2][]byte{nil, body}, read: func(r *http.Response) error {
		b, err := io.ReadAll(r.Body)
		got = string(b)
		if r.StatusCode != http.StatusOK {
			return io.ErrClosedPipe
		}
		return err
	}})
	return got, err
}

func TestPoolReusesConnectionsAndReplacesClosedOnes(t *testing.T) {
	p, s, dials := poolAt(t, func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		w.Write(b)
	})
	echo := func(n int) {
		got, err := postTo(t.Context(), p, s, make([]byte, n))
		require.NoError(t, err)
		require.Len(t, got, n)
	}
	for _, n := range []int{0, 1, maxInline, 4 << 20, 1} {
		echo(n)
	}
	require.EqualValues(t, 1, dials.Load())
	for _, n := range []int{1, 4 << 20} {
		s.CloseClientConnections()
		echo(n)
	}
	require.EqualValues(t, 3, dials.Load())
}

func TestPoolHearsARejectionWhileItSends(t *testing.T) {
	p, s, _ := poolAt(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "full", protocol.StatusFailed) })
	got, err := postTo(t.Context(), p, s, make([]byte, 64<<20))
	require.ErrorIs(t, err, io.ErrClosedPipe)
	require.Equal(t, "full\n", got)
}

func TestPoolFreesTheSlotOfACanceledCall(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	p, s, _ := poolAt(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 {
			cancel()
			<-r.Context().Done()
		}
	})
	_, err := postTo(ctx, p, s, nil)
	require.ErrorAs(t, err, new(*brokenError))
	_, err = postTo(t.Context(), p, s, []byte("x"))
	require.NoError(t, err)
}

func TestPoolClosesTheSpareConnectionsOfABurst(t *testing.T) {
	var arrived sync.WaitGroup
	p, s, dials := poolAt(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 0 {
			arrived.Done()
			arrived.Wait()
		}
	})
	p.settings.MaxConnsPerHost = 3
	arrived.Add(3)
	var calls errgroup.Group
	for range 3 {
		calls.Go(func() error {
			_, err := postTo(t.Context(), p, s, []byte("burst"))
			return err
		})
	}
	require.NoError(t, calls.Wait())
	require.Len(t, p.idle, 3)

	for _, c := range p.idle {
		c.lastUsed = c.lastUsed.Add(-spareIdle)
	}
	_, err := postTo(t.Context(), p, s, nil)
	require.NoError(t, err)
	require.Len(t, p.idle, 1)
	require.EqualValues(t, 3, dials.Load())
}

func TestPoolSendsNothingAfterCancellation(t *testing.T) {
	var served atomic.Int64
	p, s, dials := poolAt(t, func(http.ResponseWriter, *http.Request) { served.Add(1) })
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	const rounds = 50
	for range rounds {
		_, err := postTo(t.Context(), p, s, nil)
		require.NoError(t, err)
		_, err = postTo(gone, p, s, nil)
		require.ErrorAs(t, err, new(*brokenError))
	}
	require.EqualValues(t, rounds, served.Load())
	require.EqualValues(t, 1, dials.Load(), "a canceled call cost a connection")
}
