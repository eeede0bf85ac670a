package s3api

import (
	"errors"
	"net"
	"net/http"

	"github.com/cairn-storage/cairn/internal/sockio"
)

// CorkBuffers is the pool for the [sockio.CorkListener] of a gateway.
const CorkBuffers = sockio.ArenaPool(128 << 10)

// Below minCorked, net/http's own buffer holds a body until the handler returns. Up to maxCorked,
// copying a body behind its header costs less than a second system call.
const (
	minCorked = 4 << 10
	maxCorked = 16 << 10
)

// write writes a part of the body with few system calls. Left alone, net/http needs two for the
// header and a small body, and TLS one for every 16 KiB.
func (q *request) write(b []byte) error {
	write := func() error {
		_, err := q.w.Write(b)
		return err
	}
	conn, _ := q.ctx().Value(connKey{}).(net.Conn)
	if conn == nil || len(b) < minCorked || q.r.TLS == nil && (q.w.sent > 0 || len(b) > maxCorked) {
		return write()
	}
	return sockio.Corked(conn, func() error {
		if err := write(); err != nil {
			return err
		}
		if err := q.conn.Flush(); !errors.Is(err, http.ErrNotSupported) {
			return err
		}
		return nil
	})
}
