package intake

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

const mib = 1 << 20

// connection is a ResponseWriter with deadlines.
type connection struct {
	http.ResponseWriter
	net.Conn
}

func (c connection) Write(p []byte) (int, error) { return c.Conn.Write(p) }

// serve reads and parses a body of size bytes. Its client sends burst bytes at once, and then rate a second.
func serve(t *testing.T, p *Pool, size, burst, rate int) error {
	client, server := net.Pipe()
	done := make(chan struct{})
	defer close(done)
	defer server.Close()
	go func() {
		defer client.Close()
		for left, n := size, burst; ; n = min(rate, left) {
			_, err := client.Write(zeros[:n])
			left -= n
			if err != nil || left == 0 {
				return
			}
			select {
			case <-time.After(time.Second):
			case <-done:
				return
			}
		}
	}()
	c := p.Claim(connection{Conn: server})
	defer c.Release()
	stop := time.AfterFunc(5*time.Minute, func() { _ = server.Close() })
	defer stop.Stop()
	doc, err := c.Read(t.Context(), Body{Reader: server, Size: int64(size), Limit: 4 * mib})
	if err != nil {
		return err
	}
	return c.ReserveParsing(t.Context(), len(doc))
}

var zeros = make([]byte, 4*mib)

func TestReadReturnsTheBody(t *testing.T) {
	for _, poolSize := range []int64{1, 64 * mib} {
		for _, n := range []int{0, 1, Small, Small + 1, sample + 1, mib} {
			p := NewPool(poolSize)
			want := bytes.Repeat([]byte("abcdefg"), n)[:n]
			read := func(size, limit int) ([]byte, error) {
				c := p.Claim(nil)
				defer c.Release()
				buffer := func() []byte { return make([]byte, 2*mib) }
				return c.Read(t.Context(), Body{Reader: iotest.HalfReader(bytes.NewReader(want)), Size: int64(size), Limit: int64(limit), Buffer: buffer})
			}
			for _, size := range []int{n, -1} {
				for _, limit := range []int{n, 2 * mib} {
					got, err := read(size, limit)
					require.NoError(t, err)
					require.True(t, bytes.Equal(want, got))
				}
				if n > 0 {
					_, err := read(size, n-1)
					require.Equal(t, store.KindTooLarge, store.KindOf(err))
				}
			}
			_, err := read(n+1, 2*mib)
			require.ErrorIs(t, err, io.ErrUnexpectedEOF)
			require.Zero(t, p.Used())
		}
	}
}

type countingReader struct {
	io.Reader
	mine *int64
	all  *atomic.Int64
}

func (r countingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	*r.mine += int64(n)
	r.all.Add(int64(n))
	return n, err
}

func TestBurstIsServedWithinThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const requests, size = 100, mib
		p := NewPool(8 * mib)
		var inMemory atomic.Int64
		var all sync.WaitGroup
		for range requests {
			all.Go(func() {
				c := p.Claim(nil)
				defer c.Release()
				var mine int64
				defer func() { inMemory.Add(-mine) }()
				_, err := c.Read(t.Context(), Body{Reader: countingReader{bytes.NewReader(zeros[:size]), &mine, &inMemory}, Size: size, Limit: size})
				require.NoError(t, err)
				require.NoError(t, c.ReserveParsing(t.Context(), size))
				time.Sleep(100 * time.Millisecond)
				require.LessOrEqual(t, inMemory.Load(), int64(8*mib+size+requests*Small))
			})
		}
		all.Wait()
		require.Zero(t, p.Used())
	})
}

func TestSlowSendersLockNobodyOut(t *testing.T) {
	for name, slow := range map[string]struct{ size, burst, rate int }{
		"declare and trickle":   {mib, 1, 1},
		"send nearly all":       {mib, mib - 1000, 1},
		"send steadily":         {mib, 1, 32 << 10},
		"send many small parts": {200 << 10, 190 << 10, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := NewPool(8 * mib)
				var all sync.WaitGroup
				for range 50 {
					all.Go(func() { _ = serve(t, p, slow.size, slow.burst, slow.rate) })
				}
				time.Sleep(10 * time.Second)
				for _, size := range []int{100, 100 << 10, 2 * mib} {
					began := time.Now()
					require.NoError(t, serve(t, p, size, size, 0))
					require.Less(t, time.Since(began), 3*time.Second)
				}
				all.Wait()
				require.Zero(t, p.Used())
			})
		})
	}
}

func TestSlowSenderIsServedWhileThereIsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(64 * mib)
		var all sync.WaitGroup
		for range 12 {
			all.Go(func() { require.NoError(t, serve(t, p, mib, 1, 16<<10)) })
		}
		all.Wait()
	})
}

func TestSlowReaderIsEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(mib)
		_, server := net.Pipe()
		c := p.Claim(connection{Conn: server})
		require.NoError(t, c.ReserveParsing(t.Context(), mib))
		go func() {
			defer c.Release()
			_ = c.Send(func() error {
				_, err := server.Write([]byte("response"))
				return err
			})
		}()
		require.NoError(t, serve(t, p, mib, mib, 0))
	})
}

func TestRequestThatIsBeingServedKeepsItsMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(Small)
		c := p.Claim(nil)
		defer c.Release()
		require.NoError(t, c.ReserveParsing(t.Context(), mib))
		began := time.Now()
		require.NoError(t, serve(t, p, Small, Small, 0))
		require.Equal(t, store.KindUnavailable, store.KindOf(serve(t, p, mib, mib, 0)))
		require.Equal(t, MaxWait, time.Since(began))

		m := p.Claim(nil).Meter(t.Context(), bytes.NewReader(zeros))
		n, _ := io.Copy(io.Discard, m)
		require.EqualValues(t, Small, n)
		require.Equal(t, store.KindUnavailable, store.KindOf(m.Close()))
	})
}

func TestJSONStopsAtItsLimit(t *testing.T) {
	var list []string
	require.NoError(t, DecodeJSON([]byte(`["a,\",[{", "b", "c"]`), &list, 3))
	require.Len(t, list, 3)
	list = nil
	require.ErrorContains(t, DecodeJSON([]byte(`["\\"`+strings.Repeat(`,""`, 3)+"]"), &list, 3), "more than 3 values")
	require.Nil(t, list)
}
