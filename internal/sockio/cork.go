package sockio

import (
	"net"
	"sync"
)

// Corker is a connection that can collect writes. Below crypto/tls, which writes each record of
// 16 KiB by itself, it saves most system calls and most wake-ups of the peer.
type Corker struct {
	net.Conn
	Pool Pool // of buffers larger than any one write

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
	c.out = append(c.out, b...)
	return len(b), nil
}

func (c *Corker) flushLocked() {
	if c.out == nil {
		return
	}
	_, c.err = c.Conn.Write(c.out)
	c.Pool.Put(c.out)
	c.out = nil
}
