package httpguard

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// Limits bound what clients may take before a handler knows of them.
type Limits struct {
	Head      int           // bytes of a request's line and headers
	Waiting   int           // connections on which no request runs
	Handshake time.Duration // of TLS
}

// Listener guards the connections of another, which may be one of TLS. The server that serves it
// must speak only HTTP/1, and have [ConnState] as its hook of that name.
type Listener struct {
	net.Listener
	limits Limits

	mu      sync.Mutex
	waiting int
	ring    conn // ring.next has waited longest
}

// NewListener returns l, guarded.
func NewListener(l net.Listener, limits Limits) *Listener {
	g := &Listener{Listener: l, limits: limits}
	g.ring.prev, g.ring.next = &g.ring, &g.ring
	return g
}

// Accept implements [net.Listener].
func (l *Listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: raw, from: l, in: reader{src: raw, framing: framing{limit: l.limits.Head}}}
	if _, ok := raw.(*tls.Conn); ok {
		return tlsConn{c}, nil
	}
	return c, nil
}

// ConnState tells a connection's [Listener], if it has one, whether a request runs on it.
func ConnState(c net.Conn, state http.ConnState) {
	if c, ok := c.(interface{ setWaiting(bool) }); ok {
		c.setWaiting(state == http.StateNew || state == http.StateIdle)
	}
}

// conn is a guarded connection. As net/http does, one goroutine reads it at a time.
type conn struct {
	net.Conn
	from       *Listener
	in         reader
	prev, next *conn // under from.mu; nil unless it waits
}

func (c *conn) Read(p []byte) (int, error) { return c.in.Read(p) }

// NetConn returns the connection that is guarded.
func (c *conn) NetConn() net.Conn { return c.Conn }

// CloseWrite is how net/http gets its last answer to a client that is still sending.
func (c *conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

func (c *conn) setWaiting(waits bool) {
	l := c.from
	var oldest *conn
	l.mu.Lock()
	l.removeLocked(c)
	if waits {
		c.prev, c.next = l.ring.prev, &l.ring
		c.prev.next, c.next.prev = c, c
		if l.waiting++; l.waiting > l.limits.Waiting {
			oldest = l.ring.next
			l.removeLocked(oldest)
		}
	}
	l.mu.Unlock()
	if oldest != nil {
		oldest.cut()
	}
}

func (l *Listener) removeLocked(c *conn) {
	if c.next != nil {
		c.prev.next, c.next.prev = c.next, c.prev
		c.prev, c.next = nil, nil
		l.waiting--
	}
}

// cut closes without TLS's farewell, which would wait for a peer that does not read.
func (c *conn) cut() {
	raw := c.Conn
	if secure, ok := raw.(*tls.Conn); ok {
		raw = secure.NetConn()
	}
	_ = raw.Close() // its goroutine sees that, and ends
}

// tlsConn is a guarded connection of TLS.
type tlsConn struct{ *conn }

// ConnectionState is the first thing that net/http asks of a connection that is not itself a
// [tls.Conn], so the handshake is made here. If it fails, so does the first read.
func (c tlsConn) ConnectionState() tls.ConnectionState {
	secure := c.Conn.(*tls.Conn)
	_ = secure.SetDeadline(time.Now().Add(c.from.limits.Handshake))
	if wrong, ok := errors.AsType[tls.RecordHeaderError](secure.Handshake()); ok && wrong.Conn != nil {
		_, _ = io.WriteString(wrong.Conn, "HTTP/1.0 400 Bad Request\r\n\r\nThis address speaks HTTPS. Use https:// in the URL.\n")
	}
	_ = secure.SetDeadline(time.Time{})
	return secure.ConnectionState()
}
