package sockio

import (
	"cmp"
	"errors"
	"net"
	"sync"

	"github.com/cairn-storage/cairn/internal/arena"
)

// Corker is a connection that can collect writes. Below crypto/tls, which writes each record of
// 16 KiB by itself, it saves most system calls and most wake-ups of the peer.
type Corker struct {
	net.Conn
	Pool Pool

	mu     sync.Mutex
	corked bool
	out    []byte // from Pool; nil unless something is collected
	err    error  // the first one: the stream has a hole behind it
}

// Cork collects the writes until [Corker.Uncork], and sends them whenever a buffer is full.
func (c *Corker) Cork() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.corked = true
}

// Uncork sends what was collected.
func (c *Corker) Uncork() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.corked = false
	c.flushLocked()
	return c.err
}

// Write implements [net.Conn].
func (c *Corker) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.out)+len(b) > cap(c.out) {
		c.flushLocked()
	}
	if c.err != nil {
		return 0, c.err
	}
	if !c.corked {
		return c.Conn.Write(b)
	}
	if c.out == nil {
		c.out = c.Pool.Get()[:0]
	}
	if len(b) > cap(c.out) {
		return c.Conn.Write(b)
	}
	c.out = append(c.out, b...)
	return len(b), nil
}

func (c *Corker) flushLocked() {
	if c.out == nil {
		return
	}
	if len(c.out) > 0 {
		_, c.err = c.Conn.Write(c.out)
	}
	c.Pool.Put(c.out)
	c.out = nil
}

// NetConn returns the connection below.
func (c *Corker) NetConn() net.Conn { return c.Conn }

// CloseWrite shuts down the sending side, if the connection below can.
func (c *Corker) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// ArenaPool is a [Pool] of arena buffers of that many bytes.
type ArenaPool int

// Get implements [Pool].
func (n ArenaPool) Get() []byte { return arena.Get(int(n)) }

// Put implements [Pool].
func (ArenaPool) Put(b []byte) { arena.Put(b) }

// CorkListener puts a [Corker] on each connection that it accepts.
type CorkListener struct {
	net.Listener
	Pool Pool
}

// Accept implements [net.Listener].
func (l CorkListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &Corker{Conn: c, Pool: l.Pool}, nil
}

// Corked runs write, and collects what it writes in the [Corker] that c is or wraps, if any.
func Corked(c net.Conn, write func() error) error {
	switch c := c.(type) {
	case *Corker:
		c.Cork()
		err := write()
		return cmp.Or(err, c.Uncork())
	case interface{ NetConn() net.Conn }:
		return Corked(c.NetConn(), write)
	}
	return write()
}
