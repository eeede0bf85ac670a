package admin

import (
	"bufio"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"
)

// firstByteTimeout is how long a new connection may stay silent.
const firstByteTimeout = 10 * time.Second

// tlsHandshake is the first byte of a TLS connection, and of no HTTP request.
const tlsHandshake = 0x16

// dualListener accepts TLS and plain connections on one port. It waits for each one's first byte in
// a goroutine of its own, so a silent client holds up no other.
type dualListener struct {
	net.Listener
	config   *tls.Config
	accepted chan accepted
	closed   chan struct{}
	stop     func()
	running  sync.WaitGroup
}

type accepted struct {
	conn net.Conn
	err  error
}

func newDualListener(inner net.Listener, config *tls.Config) *dualListener {
	l := &dualListener{Listener: inner, config: config, accepted: make(chan accepted), closed: make(chan struct{})}
	l.stop = sync.OnceFunc(func() { close(l.closed) })
	l.running.Go(func() {
		for {
			conn, err := inner.Accept()
			if err == nil {
				l.running.Go(func() { l.classify(conn) })
			} else if errors.Is(err, net.ErrClosed) || !l.deliver(accepted{err: err}) {
				return
			}
		}
	})
	return l
}

func (l *dualListener) classify(conn net.Conn) {
	peeked := &peekedConn{conn, bufio.NewReaderSize(conn, 16)}
	timeout := time.NewTimer(firstByteTimeout)
	done := make(chan struct{})
	defer timeout.Stop()
	l.running.Go(func() {
		select {
		case <-done:
			return
		case <-l.closed:
		case <-timeout.C:
		}
		conn.Close()
	})
	first, err := peeked.in.Peek(1)
	close(done)
	var result net.Conn = peeked
	if err == nil && first[0] == tlsHandshake {
		result = tls.Server(peeked, l.config)
	}
	if err != nil || !l.deliver(accepted{conn: result}) {
		conn.Close()
	}
}

func (l *dualListener) deliver(a accepted) bool {
	select {
	case l.accepted <- a:
		return true
	case <-l.closed:
		return false
	}
}

func (l *dualListener) Accept() (net.Conn, error) {
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *dualListener) Close() error {
	l.stop()
	defer l.running.Wait()
	return l.Listener.Close()
}

type peekedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c *peekedConn) Read(p []byte) (int, error) { return c.in.Read(p) }

// NetConn returns the socket.
func (c *peekedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite lets the HTTP server deliver an error before it closes a connection with unread input.
func (c *peekedConn) CloseWrite() error { return c.Conn.(*net.TCPConn).CloseWrite() }
