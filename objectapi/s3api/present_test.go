package s3api

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// late is a listener that accepts when it is told to, as that of a process that was stopped.
type late struct {
	net.Listener
	goes chan struct{}
}

func (l late) Accept() (net.Conn, error) {
	<-l.goes
	return l.Listener.Accept()
}

// TestWhoHungUpChangesNothing has clients give up what they sent to a gateway that is stopped.
// They have written something newer by another one when it goes on.
func TestWhoHungUpChangesNothing(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("stopped")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	stopped, goes := NewServer(e.gateway, e.gateway.observer.log), make(chan struct{})
	served := make(chan error, 1)
	go func() { served <- stopped.Serve(Guard(late{l, goes})) }()
	const keys = 50
	for i := range keys {
		c, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		req := e.rawRequest(http.MethodPut, fmt.Sprintf("/%s/%d", b, i), bytes.NewReader([]byte("old")))
		e.sign(req, e.key, "UNSIGNED-PAYLOAD", time.Now())
		require.NoError(t, req.Write(c))
		require.NoError(t, c.Close())
		e.put(b, fmt.Sprint(i), []byte("new"))
	}
	close(goes)
	require.Eventually(t, func() bool { return bytes.Count([]byte(e.log.String()), []byte("ClientGone")) == keys }, 10*time.Second, time.Millisecond)
	for i := range keys {
		require.Equal(t, "new", string(e.get(b, fmt.Sprint(i))))
	}
	require.NoError(t, stopped.Close())
	require.ErrorIs(t, <-served, http.ErrServerClosed)
}
