package s3api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// answersOf returns the statuses of all that is answered until the server hangs up.
func answersOf(t testing.TB, c net.Conn) (statuses []int) {
	defer c.Close()
	require.NoError(t, c.SetReadDeadline(time.Now().Add(30*time.Second)))
	for in := bufio.NewReader(c); ; {
		if _, err := in.Peek(1); err != nil {
			require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "the connection was kept after %v", statuses)
			return statuses
		}
		resp, err := http.ReadResponse(in, nil)
		require.NoError(t, err)
		_, _ = io.Copy(io.Discard, resp.Body) // a reset may end it
		statuses = append(statuses, resp.StatusCode)
	}
}

// with returns a request's head with more lines at its end.
func with(head, lines string) string { return strings.TrimSuffix(head, "\r\n") + lines + "\r\n" }

// TestSmuggling hides a signed DELETE where a proxy that reads the request before it another way
// would see a body.
func TestSmuggling(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("smuggled")
	e.put(b, "k", []byte("stays"))
	hidden := e.head(remove, "/smuggled/k", 0)
	const front, chunked = "POST /smuggled/k HTTP/1.1\r\nHost: h\r\n", "Transfer-Encoding: chunked\r\n"
	length := fmt.Sprintf("Content-Length: %d\r\n", len("0\r\n\r\n")+len(hidden))
	for name, request := range map[string]string{
		"length and chunks":     front + length + chunked + "\r\n0\r\n\r\n",
		"two lengths":           front + "Content-Length: 0\r\n" + length + "\r\n",
		"bare LF":               front + "A: b\n" + chunked + "\r\n0\r\n\r\n",
		"bare LF ends the head": front + "\n",
		"chunks of HTTP/1.0":    "POST /smuggled/k HTTP/1.0\r\nConnection: keep-alive\r\n" + chunked + "\r\n",
	} {
		require.Equal(t, []int{200, 400}, answersOf(t, e.dial(e.head(get, "/smuggled/k", 0)+request+hidden)), name)
	}

	req := e.rawRequest(put, "/smuggled/k", nil)
	e.sign(req, e.key, "UNSIGNED-PAYLOAD", time.Now())
	var signed strings.Builder
	require.NoError(t, req.Header.Write(&signed))
	upload := "PUT /smuggled/k HTTP/1.1\r\nHost: " + req.URL.Host + "\r\n" + signed.String() + chunked + "\r\n"
	// net/http gives up behind the line of a chunk once there are far more such lines than data.
	extension := ";" + strings.Repeat("x", 4000) + "\r\n"
	padded := strings.Repeat("1"+extension+"x\r\n", 4) + fmt.Sprintf("%x", len(hidden)) + extension
	for _, body := range []string{"1;\nx\r\n0\r\n\r\n", "1\r\nxyz0\r\n\r\n", padded} {
		require.Equal(t, []int{400}, answersOf(t, e.dial(upload+body+hidden)), "%.40q", body)
	}
	require.Equal(t, "stays", string(e.get(b, "k")))
}

// TestLateBodyIsNoRequest sends a body only when its request has been answered, or given up, without it.
func TestLateBodyIsNoRequest(t *testing.T) {
	e := newEnv(t, func(c *Config) { c.Limits.Stall = time.Second })
	b := e.bucket("late")
	e.put(b, "k", []byte("stays"))
	hidden := e.head(remove, "/late/k", 0)
	var conns []net.Conn
	for _, head := range []string{
		e.head(put, "/late/other", len(hidden)),
		e.head(get, "/late/k", len(hidden)), // has no use for a body, and must not wait for it for ever
		with(e.head(put, "/missing/k", len(hidden)), "Expect: 100-continue\r\n"),
	} {
		c := e.dial(head)
		defer c.Close()
		conns = append(conns, c)
	}
	for i, c := range conns {
		require.NoError(t, c.SetReadDeadline(time.Now().Add(30*time.Second)))
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err == nil {
			_, err = io.Copy(io.Discard, resp.Body)
		}
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded, i)
		_, _ = io.WriteString(c, hidden) // it may be closed
		require.Empty(t, answersOf(t, c), i)
	}
	require.Equal(t, "stays", string(e.get(b, "k")))
}

func TestGiantHeaders(t *testing.T) {
	e := newEnv(t)
	_, body := e.raw(get, "/", nil, "Filler", strings.Repeat("x", maxHeaders))
	require.Equal(t, "RequestHeaderSectionTooLarge", element(body, "Code"))
	// None of these ends: they are refused for what has come.
	for _, endless := range []string{
		"GET /" + strings.Repeat("x", maxHeader),
		"GET / HTTP/1.1\r\nFiller: " + strings.Repeat("x", maxHeader),
		"GET / HTTP/1.1\r\n" + strings.Repeat("a:\r\n", 2000),
	} {
		require.Equal(t, []int{400}, answersOf(t, e.dial(endless)))
	}
}

func TestUnknownExpectationIsIgnored(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("expect")
	require.Equal(t, []int{200}, answersOf(t, e.dial(with(e.head(put, "/expect/k", 1), "Expect: 200\r\nConnection: close\r\n")+"x")))
	require.Equal(t, "x", string(e.get(b, "k")))
}

// TestSlowHead sends a head a byte at a time, for as long as it is let.
func TestSlowHead(t *testing.T) {
	e := newEnv(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := NewServer(e.gateway, e.gateway.observer.log)
	s.ReadHeaderTimeout /= 200
	go func() { _ = s.Serve(Guard(l)) }()
	defer s.Close()
	c, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer c.Close()
	sent := 0
	require.Eventually(t, func() bool {
		_, err := io.WriteString(c, "G")
		sent++
		return err != nil
	}, 30*time.Second, 10*time.Millisecond)
	require.Less(t, sent, maxHeader, "it was cut for its time, not for its length")
}

// TestStrangersCannotTakeAllPlaces has more slow clients without a key than requests may run.
func TestStrangersCannotTakeAllPlaces(t *testing.T) {
	const places = 4
	e := newEnv(t, func(c *Config) { c.Limits.Requests = places })
	b := e.bucket("crowded")
	const slow = " HTTP/1.1\r\nHost: h\r\nContent-Length: 1000\r\nContent-Type: multipart/form-data; boundary=b\r\n"
	for range 2 * places {
		// A form is told to go on when it has a place, because its signature is in its body. The
		// other is refused, and the server waits for its body all the same.
		for _, head := range []string{"POST /crowded" + slow + "Expect: 100-continue\r\n", "PUT /crowded/k" + slow} {
			c := e.dial(head + "\r\n")
			defer c.Close()
			_, err := c.Read(make([]byte, 1))
			require.NoError(t, err)
			require.Eventually(t, func() bool { return e.gateway.inFlight.Load() <= places/2 }, discardTime/2, time.Millisecond)
		}
	}
	e.put(b, "k", nil)
}

// TestTenThousandIdleConnections opens them of three kinds: silent, with half a head of the kind
// that is dearest to parse, and with a request behind them.
func TestTenThousandIdleConnections(t *testing.T) {
	const conns = 10_000
	var files syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	if files.Cur < conns+maxIdle+1000 {
		t.Skipf("both ends of the connections need more than the %d files that may be open", files.Cur)
	}
	e := newEnv(t)
	b := e.bucket("idle")
	half := "GET / HTTP/1.1\r\n"
	for i := range 500 {
		half += fmt.Sprintf("%x:\r\n", i)
	}
	kinds := []string{"", half, "OPTIONS / HTTP/1.1\r\nHost: h\r\n\r\n"}
	memory := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc + m.StackInuse)
	}
	before, goroutines := memory(), runtime.NumGoroutine()
	for i := range conns {
		c := e.dial(kinds[i%len(kinds)])
		defer c.Close()
		if i%len(kinds) == 2 { // so all before it have been accepted
			_, err := c.Read(make([]byte, 1024))
			require.NoError(t, err)
		}
	}
	require.Eventually(t, func() bool { return runtime.NumGoroutine() <= goroutines+maxIdle+10 }, headerTimeout, time.Millisecond)
	grown := memory() - before
	t.Logf("%d MiB", grown>>20)
	require.Less(t, grown, int64(maxIdle*32<<10))

	e.server.Client().CloseIdleConnections()
	e.put(b, "k", pattern(1<<20))
	require.Equal(t, pattern(1<<20), e.get(b, "k"))
}
