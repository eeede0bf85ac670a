package remote

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// hooked runs a function behind each command that took effect.
type hooked struct {
	store.Relay
	done func()
}

func (h *hooked) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	reply, err := h.Relay.DoNamed(ctx, name, ns, key, cmd, placed...)
	h.done()
	return reply, err
}

// Invariant 16: a node dies under several writers, always behind a commit whose
// reply nobody got. What is counted is what was acknowledged.
func TestNodeDiesBehindACommit(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	const deaths, writers, each = 3, 4, 20
	var nodes []string
	var died atomic.Int64
	for range deaths {
		var s atomic.Pointer[Server]
		var commands atomic.Int64
		h := &hooked{st, func() {
			if commands.Add(1) == 10 {
				died.Add(1)
				_ = s.Load().http.Close()
			}
		}}
		s.Store(c.node(h))
		nodes = append(nodes, s.Load().Addr())
	}
	cl := c.open(c.root, "fs", append(nodes, c.node(st).Addr())...)
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range each {
				if _, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k")); err != nil {
					t.Errorf("add: %v", err)
				}
			}
		})
	}
	wg.Wait()
	require.EqualValues(t, deaths, died.Load(), "all have died")
	got, err := cl.Ask(ctx, cl.NS(), []byte("k"), get("k"))
	require.NoError(t, err)
	require.EqualValues(t, writers*each, binary.BigEndian.Uint64(got))
}

// A session that is over is renewed, and the client's commands keep their names.
func TestSessionIsRenewed(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	var ahead atomic.Int64
	cfg := c.config(nil)
	var clients sync.Map
	cfg.Store = &named{st, &clients}
	cfg.Clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	cl := c.open(c.root, "fs", c.start(cfg).Addr())
	for range 3 {
		_, err := cl.Do(ctx, cl.NS(), []byte("k"), add("k"))
		require.NoError(t, err)
		ahead.Add(int64(sessionLife) * 3 / 4)
	}
	n := 0
	clients.Range(func(any, any) bool { n++; return true })
	require.Equal(t, 1, n)
}

// named notes who sends commands.
type named struct {
	store.Relay
	clients *sync.Map
}

func (n *named) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	n.clients.Store(name.Client, true)
	return n.Relay.DoNamed(ctx, name, ns, key, cmd, placed...)
}

// A node that dies while a payload goes to it, or bytes come from it, is replaced.
func TestNodeDiesInABlob(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	var s atomic.Pointer[Server]
	dying := &memstore.Faulty{Store: st}
	dying.BeforePut = func(context.Context, store.Owner, []byte) error { return s.Load().http.Close() }
	s.Store(c.node(struct {
		store.Names
		store.NamedRows
		store.OwnedBlobs
		store.Jobs
	}{st, st, &dyingBlobs{st, dying}, st}))
	cl := c.open(c.root, "fs", s.Load().Addr(), c.node(st).Addr())
	payload := cl.Buffer(3 << 20)
	for i := range payload {
		payload[i] = byte(i >> 8)
	}
	p, err := cl.Put(ctx, store.Owner{NS: cl.NS(), Key: []byte("k")}, store.ClassStandard, payload)
	require.NoError(t, err)
	b, err := cl.Get(ctx, p.Ref, 5, 2<<20)
	require.NoError(t, err)
	require.True(t, bytes.Equal(payload[5:5+2<<20], bytes.Join(b.Parts(), nil)))
	b.Release()
	cl.FreeBuffer(payload)
}

type dyingBlobs struct {
	store.OwnedBlobs
	faulty *memstore.Faulty
}

func (d *dyingBlobs) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	return d.faulty.Put(ctx, owner, class, payload)
}

// flipping damages the last byte of each answer.
type flipping struct{ http.ResponseWriter }

func (f flipping) Unwrap() http.ResponseWriter { return f.ResponseWriter }

func (f flipping) Write(b []byte) (int, error) {
	b = bytes.Clone(b)
	if len(b) == 1000 { // the tail
		b[999]++
	}
	return f.ResponseWriter.Write(b)
}

// Invariant 15: bytes that were damaged on the way are not returned. Another node
// is asked, and if all are the same, it is an error.
func TestDamagedBytesAreNotReturned(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	good := c.node(st)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	cfg := c.tls()
	cfg.NextProtos, cfg.ClientAuth = nil, tls.NoClientCert
	bad := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		good.http.Handler.ServeHTTP(flipping{w}, r)
	})}
	go func() { _ = bad.Serve(tls.NewListener(l, cfg)) }()
	defer bad.Close()

	cl := c.open(c.root, "fs", l.Addr().String(), good.Addr())
	data := bytes.Repeat([]byte("x"), 3000)
	p, err := cl.Put(ctx, store.Owner{NS: cl.NS(), Key: []byte("k")}, store.ClassStandard, data)
	require.NoError(t, err)
	b, err := cl.Get(ctx, p.Ref, 10, 1000)
	require.NoError(t, err)
	require.Equal(t, data[:1000], bytes.Join(b.Parts(), nil))
	b.Release()

	only := c.open(c.root, "fs", l.Addr().String())
	_, err = only.Get(ctx, p.Ref, 10, 1000)
	require.Equal(t, store.KindCorrupt, store.KindOf(err), "%v", err)
}

// A read that was announced keeps what it reads from being deleted, at a node that
// was told later.
func TestReadingIsAnnounced(t *testing.T) { synctest.Test(t, readingIsAnnounced) }

func readingIsAnnounced(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	cl := c.openPipes(map[string]*pipes{"node:1": servePipes(t, c.config(st), func() {})}, "node:1")
	key := []byte("k")
	p, err := cl.Put(ctx, store.Owner{NS: cl.NS(), Key: key}, store.ClassStandard, []byte("old"))
	require.NoError(t, err)
	_, err = cl.Do(ctx, cl.NS(), key, bind("k", p.Ref), p)
	require.NoError(t, err)

	done := cl.Reading()
	time.Sleep(time.Second) // of the clock's grain
	_, err = cl.Do(ctx, cl.NS(), key, bind("k"))
	require.NoError(t, err)
	time.Sleep(protocol.AnnounceEvery)
	st.SetClock(func() time.Time { return time.Now().Add(time.Hour) })
	gone, err := st.Collect()
	require.NoError(t, err)
	require.Zero(t, gone)
	b, err := cl.Get(ctx, p.Ref, 0, 3)
	require.NoError(t, err)
	b.Release()

	done()
	time.Sleep(readingLease)
	gone, err = st.Collect()
	require.NoError(t, err)
	require.Equal(t, 1, gone)
}

// sessionOver refuses the first command as a filesystem does that has ended its session.
type sessionOver struct {
	store.Relay
	refused atomic.Bool
}

func (s *sessionOver) DoNamed(context.Context, store.CommandName, store.NS, []byte, []byte, ...store.Placed) ([]byte, error) {
	if s.refused.Swap(true) {
		return nil, nil
	}
	return nil, &store.Error{Op: "renew", Kind: store.KindPrecondition, Reason: machine.ReasonSession}
}

func TestEndOfASessionIsNotRetried(t *testing.T) {
	c, st := inMemory(t)
	c.filesystem("fs", "somebody")
	cl := c.open(c.root, "fs", c.node(&sessionOver{Relay: st}).Addr())
	_, err := cl.Do(t.Context(), cl.NS(), []byte("k"), add("k"))
	require.Equal(t, machine.ReasonSession, store.ReasonOf(err))
}
