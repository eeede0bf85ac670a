package httpguard

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	start   = "PUT /a HTTP/1.1\r\nHost: h\r\n"
	chunked = start + "Transfer-Encoding: chunked\r\n\r\n"
	hidden  = "DELETE /hidden HTTP/1.1\r\nHost: h\r\n\r\n"
)

var good = []string{
	start + "\r\n",
	start + "content-length: 12\r\nExpect: 100-Continue\r\n\r\nbare\nLF\r\n\r\n.",
	start + "Content-Length: 9000\r\nLong: " + strings.Repeat("x", 6000) + "\r\n\r\n" + strings.Repeat("\n", 9000),
	chunked + "3;a=b\r\n\n\n\n\r\nA\r\n0123456789\r\n0\r\n\r\n",
	chunked + "0\r\nSum: 1\r\n\r\n",
}

// ambiguous has what goes through of each request before it is refused, and the rest.
var ambiguous = map[string][2]string{
	"length, then chunks":   {"", start + "Content-Length: 41\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"},
	"chunks, then length":   {"", start + "Transfer-Encoding: chunked\r\nContent-Length: 41\r\n\r\n0\r\n\r\n"},
	"two lengths":           {"", start + "Content-Length: 0\r\nContent-Length: 0\r\n\r\n"},
	"length with a sign":    {"", start + "Content-Length: +0\r\n\r\n"},
	"another coding":        {"", start + "Transfer-Encoding: identity, chunked\r\n\r\n0\r\n\r\n"},
	"chunks of HTTP/1.0":    {"", "PUT /a HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n"},
	"space before a colon":  {"", start + "Content-Length : 36\r\n\r\n"},
	"folded line":           {"", start + "A: b\r\n Content-Length: 36\r\n\r\n"},
	"bare LF":               {"", start + "A: b\nContent-Length: 0\r\n\r\n"},
	"bare LF at the end":    {"", start + "\n"},
	"bare CR":               {"", start + "A: b\rContent-Length: 36\r\n\r\n"},
	"bare LF of a chunk":    {chunked, "0;\n\r\n"},
	"bare LF of a trailer":  {chunked + "0\r\n", "A: b\n\r\n"},
	"chunk that overflows":  {chunked, "10000000000000000\r\n\r\n"},
	"head that is too long": {"", start + "A: " + strings.Repeat("x", 8<<10) + "\r\n\r\n"},
	"too many lines":        {"", start + strings.Repeat("a:\r\n", maxLines) + "\r\n"},
}

var limits = Limits{Head: 8 << 10, Waiting: 3, Handshake: time.Minute}

// interrupted fails every other read between requests, as one does whose deadline net/http has
// moved.
type interrupted struct {
	io.Reader
	of  *framing
	now bool
}

func (r *interrupted) Read(p []byte) (int, error) {
	if r.now = !r.now; r.now && r.of.pass == 0 && r.of.phase == inHead {
		return 0, os.ErrDeadlineExceeded
	}
	return r.Reader.Read(p)
}

// through returns what the guard makes of in, however that is cut into reads.
func through(t *testing.T, in string) string {
	whole, err := io.ReadAll(&reader{src: strings.NewReader(in), framing: framing{limit: limits.Head}})
	require.NoError(t, err)
	slow := &reader{framing: framing{limit: limits.Head}}
	slow.src = &interrupted{Reader: iotest.OneByteReader(strings.NewReader(in)), of: &slow.framing}
	out, p := []byte{}, make([]byte, 3)
	for err != io.EOF {
		var n int
		n, err = slow.Read(p)
		out = append(out, p[:n]...)
	}
	require.Equal(t, whole, out)
	return string(out)
}

func TestGoodRequestsPassAsTheyAre(t *testing.T) {
	all := strings.Join(good, "")
	require.Equal(t, all+all, through(t, all+"\r\n"+all+start), "an empty line is dropped, and half a head held back")
	require.Equal(t, start+"A: b\r\n\r\n"+good[1], through(t, start+"Expect: 200\r\nA: b\r\n\r\n"+good[1]))
}

func TestAmbiguousRequestsEndTheConnection(t *testing.T) {
	for name, c := range ambiguous {
		require.Equal(t, good[3]+c[0]+notHTTP, through(t, good[3]+c[0]+c[1]+hidden), name)
	}
}

func TestNothingComesBehindABodyThatFailed(t *testing.T) {
	for _, head := range []string{start + "Content-Length: 99\r\n\r\n", chunked} {
		src := iotest.TimeoutReader(io.MultiReader(strings.NewReader(head), strings.NewReader(hidden))) // fails once
		r := &reader{src: src, framing: framing{limit: limits.Head}}
		for _, want := range []string{head, ""} {
			got, err := io.ReadAll(r)
			require.ErrorIs(t, err, iotest.ErrTimeout)
			require.Equal(t, want, string(got))
		}
	}
}

// FuzzFraming holds that wherever net/http finds the end of a request, the guard has found it.
func FuzzFraming(f *testing.F) {
	for _, in := range good {
		f.Add(in + hidden)
	}
	for _, c := range ambiguous {
		f.Add(c[0] + c[1] + hidden)
	}
	f.Fuzz(func(t *testing.T, in string) {
		out := strings.NewReader(through(t, in))
		parser := bufio.NewReader(out)
		for {
			r, err := http.ReadRequest(parser)
			if err == nil {
				_, err = io.Copy(io.Discard, r.Body)
			}
			if err != nil {
				return
			}
			again := &reader{src: io.NewSectionReader(out, 0, out.Size()-int64(out.Len()+parser.Buffered())), framing: framing{limit: limits.Head}}
			_, err = io.ReadAll(again)
			require.NoError(t, err)
			require.Equal(t, framing{limit: limits.Head}, again.framing)
			require.NoError(t, again.end)
		}
	})
}

// serve returns the address of a guarded server.
func serve(t *testing.T, secure *tls.Config, h http.HandlerFunc) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	if secure != nil {
		l = tls.NewListener(l, secure)
	}
	s := &http.Server{Handler: h, ConnState: ConnState}
	go func() { _ = s.Serve(NewListener(l, limits)) }()
	t.Cleanup(func() { _ = s.Close() })
	return l.Addr().String()
}

func dial(t *testing.T, addr, text string) net.Conn {
	c, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	_, err = io.WriteString(c, text)
	require.NoError(t, err)
	return c
}

func TestWhoWaitedLongestMakesRoom(t *testing.T) {
	running := make(chan struct{}, 1)
	addr := serve(t, nil, func(w http.ResponseWriter, r *http.Request) {
		running <- struct{}{}
		_, _ = io.Copy(w, r.Body)
	})
	busy := dial(t, addr, start+"Content-Length: 4\r\nConnection: close\r\n\r\n")
	<-running
	var idle []net.Conn
	for range limits.Waiting + 2 {
		idle = append(idle, dial(t, addr, ""))
	}
	for _, c := range idle[:2] {
		_, err := c.Read(make([]byte, 1))
		require.Equal(t, io.EOF, err)
	}
	for c, rest := range map[net.Conn]string{busy: "body", idle[2]: start + "Content-Length: 4\r\nConnection: close\r\n\r\nbody"} {
		_, err := io.WriteString(c, rest)
		require.NoError(t, err)
		answer, err := io.ReadAll(c)
		require.NoError(t, err)
		require.True(t, bytes.HasSuffix(answer, []byte("\r\n\r\nbody")), "%s", answer)
	}
}

func TestHandlersKnowOfTLS(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	addr := serve(t, certified.TLS, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.TLS.HandshakeComplete) })
	resp, err := certified.Client().Get("https://" + addr)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, "true", string(body))

	answer, _ := io.ReadAll(dial(t, addr, good[0]))
	require.Contains(t, string(answer), "Use https://")
}
