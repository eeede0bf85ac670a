package remote

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// pipes is a listener whose connections are in memory, where time is simulated.
type pipes struct {
	conns chan net.Conn
	done  chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.done:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	close(p.done)
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// stalls runs many clients who begin a call and go no further, and returns what the
// server has given up after the time that their call may take.
func stalls(t *testing.T, whileStalled func(*testing.T, *Server), begin func(c net.Conn, token string, p store.Placed)) {
	synctest.Test(t, func(t *testing.T) {
		c, st := inMemory(t)
		s := newServer(c.config(st))
		s.uploads = intake.NewPool(maxDownloads)
		l := &pipes{make(chan net.Conn), make(chan struct{})}
		served := make(chan error, 1)
		go func() { served <- s.http.Serve(l) }()
		root, err := c.users.Authenticate(t.Context(), c.root.ID)
		require.NoError(t, err)
		c.filesystem("home", root.CanonicalID)
		v := &session{guard.Mount{FS: store.MakeNS(store.KindFile, 1), Filesystem: "home", Who: root.Reference()}, time.Now().Add(time.Hour)}
		token, err := s.seals.token(v)
		require.NoError(t, err)
		p, err := st.Put(t.Context(), store.Owner{NS: v.FS}, store.ClassStandard, make([]byte, store.MaxBlob))
		require.NoError(t, err)
		const clients = 2 * maxDownloads / store.MaxBlob
		var ends []net.Conn
		for range clients {
			near, far := net.Pipe()
			l.conns <- far
			begin(near, token, p)
			ends = append(ends, near)
		}
		synctest.Wait()
		whileStalled(t, s)

		time.Sleep(2*protocol.TransferTime(store.MaxBlob) + time.Second)
		synctest.Wait()
		require.True(t, s.downloads.TryAcquire(maxDownloads), "they are hung up on")
		require.Zero(t, s.uploads.Used())
		for _, near := range ends {
			_, err := io.Copy(io.Discard, near)
			require.NoError(t, err)
		}
		require.NoError(t, s.http.Close())
		require.ErrorIs(t, <-served, http.ErrServerClosed)
	})
}

func TestWhoSendsNothingIsHungUpOn(t *testing.T) {
	half := func(t *testing.T, s *Server) {
		require.EqualValues(t, maxDownloads/2, s.uploads.Used(), "they leave room for others")
	}
	stalls(t, half, func(c net.Conn, token string, _ store.Placed) {
		fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: x\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n\x00\x00\x00\x00some", protocol.PathPut, token, protocol.HeadPrefix+store.MaxBlob)
	})
}

func TestWhoTakesNothingIsHungUpOn(t *testing.T) {
	all := func(t *testing.T, s *Server) {
		require.False(t, s.downloads.TryAcquire(1), "they take all the room there is")
	}
	stalls(t, all, func(c net.Conn, token string, p store.Placed) {
		head, _ := protocol.EncodeHead(protocol.GetOf(p.Ref, 0, int(p.Len)))
		fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: x\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n%s", protocol.PathGet, token, len(head), head)
	})
}

// A node believes a read as long as its client is not silent for long.
func TestReadingsLapse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r readings
		st := memstore.New()
		ended := 0
		hold := func(client uint64) {
			done := st.ReadingSince(0)
			r.hold(client, func() { done(); ended++ })
		}
		hold(1)
		for range 5 {
			time.Sleep(readingLease - time.Second)
			hold(1)
		}
		require.Equal(t, 5, ended, "each ended the one before")
		time.Sleep(readingLease + time.Second)
		synctest.Wait()
		require.Equal(t, 6, ended)
		require.Empty(t, r.by)
	})
}
