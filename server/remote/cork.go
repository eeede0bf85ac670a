package remote

import (
	"context"
	"crypto/tls"
	"net"
	"net/http/httptrace"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/sockio"
)

// A body above minCorked is written in pieces of corkBuffer, not record by record.
const (
	minCorked  = 32 << 10
	corkBuffer = 256 << 10
)

type corkBuffers struct{}

func (corkBuffers) Get() []byte  { return arena.Get(corkBuffer) }
func (corkBuffers) Put(b []byte) { arena.Put(b) }

func corkable(c net.Conn) net.Conn { return &sockio.Corker{Conn: c, Pool: corkBuffers{}} }

// corkerOf returns the corkable connection below TLS, or nil.
func corkerOf(c net.Conn) *sockio.Corker {
	secure, ok := c.(*tls.Conn)
	if !ok {
		return nil
	}
	corker, _ := secure.NetConn().(*sockio.Corker)
	return corker
}

type corkListener struct{ net.Listener }

func (l corkListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return corkable(c), nil
}

type corkerKey struct{}

// withCorker is the server's ConnContext.
func withCorker(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, corkerKey{}, corkerOf(c))
}

// corked runs write, which sends n bytes of the answer.
func (c *call) corked(n int, write func() error) error {
	corker, _ := c.request.Context().Value(corkerKey{}).(*sockio.Corker)
	if corker == nil || n < minCorked {
		return write()
	}
	corker.Cork()
	err := write()
	if err == nil {
		err = c.conn.Flush()
	}
	if flushErr := corker.Uncork(); err == nil {
		err = flushErr
	}
	return err
}

// corkRequest returns the context for a request with a body of n bytes.
func corkRequest(ctx context.Context, n int) context.Context {
	if n < minCorked {
		return ctx
	}
	var corker atomic.Pointer[sockio.Corker]
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { corker.Store(corkerOf(info.Conn)) },
		WroteHeaders: func() {
			if c := corker.Load(); c != nil {
				c.Cork()
			}
		},
		WroteRequest: func(httptrace.WroteRequestInfo) {
			if c := corker.Load(); c != nil && c.Uncork() != nil {
				c.Close() // the transport learns of it as it waits for the response
			}
		},
	})
}
