package remote

import (
	"encoding/binary"
	"io"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// call is a request as the server reads and answers it. Whoever sends or takes
// too slowly is hung up on: the deadlines are those of the connection.
type call struct {
	w        http.ResponseWriter
	request  *http.Request
	left     int64 // bytes of the body that were not read; negative: unknown
	peeked   []byte
	conn     *http.ResponseController
	answered bool
	waits    bool // the query waits until there is something to be told
}

func newCall(w http.ResponseWriter, r *http.Request) *call {
	return &call{w: w, request: r, left: r.ContentLength, conn: http.NewResponseController(w)}
}

// head reads the request's head. What is left is the tail.
func (c *call) head(m proto.Message) error {
	var n [protocol.HeadPrefix]byte
	if err := c.read(n[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(n[:])
	if size > protocol.MaxHead {
		return store.Errorf(store.KindTooLarge, "read call", "a header of %d bytes; at most %d are allowed", size, protocol.MaxHead)
	}
	b := make([]byte, size)
	if err := c.read(b); err != nil {
		return err
	}
	if err := proto.Unmarshal(b, m); err != nil {
		return store.Errorf(store.KindInvalid, "read call", "%w", err)
	}
	return nil
}

// read fills b. The deadline is lifted behind it: net/http reads on, to learn when
// the client goes away.
func (c *call) read(b []byte) error {
	if int64(len(b)) > c.left {
		return store.Errorf(store.KindInvalid, "read call", "%d bytes are left, not %d", c.left, len(b))
	}
	known := copy(b, c.peeked)
	c.peeked = c.peeked[known:]
	err := c.conn.SetReadDeadline(time.Now().Add(protocol.TransferTime(len(b))))
	if err == nil {
		_, err = io.ReadFull(c.request.Body, b[known:])
	}
	if err == nil {
		c.left -= int64(len(b))
		err = c.conn.SetReadDeadline(time.Time{})
	}
	if err != nil {
		return store.Errorf(store.KindTimeout, "read call", "%w", err)
	}
	return nil
}

// peek returns n bytes that the next read has again.
func (c *call) peek(n int) ([]byte, error) {
	b := make([]byte, n)
	if err := c.read(b); err != nil {
		return nil, err
	}
	c.left, c.peeked = c.left+int64(n), b
	return b, nil
}

// reply answers. The parts may be used again when it returns.
func (c *call) reply(head proto.Message, tail ...[]byte) error {
	first, err := protocol.EncodeHead(head)
	if err != nil {
		return err
	}
	return c.send(http.StatusOK, append([][]byte{first}, tail...))
}

// fail answers with an error, unless something was sent already: then the client
// finds the answer cut off. What is left of a short request is read by net/http.
func (c *call) fail(err error) {
	if c.answered {
		return
	}
	if c.left != 0 {
		_ = c.conn.SetReadDeadline(time.Now().Add(protocol.TransferTime(0)))
	}
	_ = c.send(protocol.StatusFailed, [][]byte{store.AppendError(nil, err)}) // if it fails, the client has gone
}

func (c *call) send(status int, parts [][]byte) error {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	c.answered = true
	if err := c.conn.SetWriteDeadline(time.Now().Add(protocol.TransferTime(n))); err != nil {
		return err
	}
	h := c.w.Header()
	h["Content-Type"], h["Date"] = nil, nil
	h.Set("Content-Length", strconv.Itoa(n))
	c.w.WriteHeader(status)
	return c.corked(n, func() error {
		for _, p := range parts {
			if _, err := c.w.Write(p); err != nil {
				return err
			}
		}
		return nil
	})
}
