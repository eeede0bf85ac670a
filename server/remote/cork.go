package remote

import (
	"context"
	"net"

	"github.com/cairn-storage/cairn/internal/sockio"
)

// minCorked is the size from which net/http would write an answer in more than one piece.
const minCorked = 3 << 10

type connKey struct{}

// withConn is the server's ConnContext.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// corked runs write, which sends n bytes of the answer.
func (c *call) corked(n int, write func() error) error {
	conn, _ := c.request.Context().Value(connKey{}).(net.Conn)
	if conn == nil || n < minCorked {
		return write()
	}
	return sockio.Corked(conn, func() error {
		if err := write(); err != nil {
			return err
		}
		return c.conn.Flush()
	})
}
