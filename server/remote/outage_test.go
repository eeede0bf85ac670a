package remote

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
)

const outage = 11 * time.Hour

// quorumless is a store whose groups lose their majority, for a while, behind the first
// command, whose reply is lost.
type quorumless struct {
	store.Relay
	back time.Time
}

func (q *quorumless) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if q.back.IsZero() {
		q.back = time.Now().Add(outage)
		_, err := q.Relay.DoNamed(ctx, name, ns, key, cmd, placed...)
		if err != nil {
			return nil, err
		}
	}
	if time.Now().Before(q.back) {
		if retry.Sleep(ctx, 9*time.Second) == nil {
			return nil, store.Errorf(store.KindTimeout, "metadata", "no majority")
		}
		return nil, ctx.Err()
	}
	return q.Relay.DoNamed(ctx, name, ns, key, cmd, placed...)
}

// dial is the other end of Accept.
func (p *pipes) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case p.conns <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Invariant 16: without a quorum for 11 hours, a command waits as long as its context lets
// it, and has taken effect once.
func TestCommandsWaitForAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		c.filesystem("fs", "somebody")
		cfg := c.config(&quorumless{Relay: st})
		s, network := newServer(cfg), &pipes{make(chan net.Conn), make(chan struct{})}
		cfg.TLS.NextProtos, cfg.TLS.ClientAuth = []string{"http/1.1"}, tls.NoClientCert
		go func() { _ = s.http.Serve(tls.NewListener(network, cfg.TLS)) }()
		defer s.http.Close()

		cl, err := remote.Open(t.Context(), remote.ClientConfig{Nodes: []string{"node:1"}, Service: guard.Login{Region: region, Key: c.root}, Filesystem: "fs", CA: c.print, Dial: network.dial})
		require.NoError(t, err)
		defer cl.Close()
		began := time.Now()
		got, err := cl.Do(t.Context(), cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
		require.EqualValues(t, 1, binary.BigEndian.Uint64(got))
		require.GreaterOrEqual(t, time.Since(began), outage)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cfg.Store.(*quorumless).back = time.Now().Add(time.Hour)
		began = time.Now()
		_, err = cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
		require.Equal(t, store.KindTimeout, store.KindOf(err), "%v", err)
		require.Equal(t, time.Minute, time.Since(began), "its context ends it")
	})
}
