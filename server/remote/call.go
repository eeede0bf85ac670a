package remote

import (
	"encoding/binary"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/intake"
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
	claim    *intake.Claim // the memory of the head, and of a command or query
	answered bool
	waits    bool // the query waits until there is something to be told
}

func newCall(w http.ResponseWriter, r *http.Request) *call {
	return &call{w: w, request: r, left: r.ContentLength, conn: http.NewResponseController(w), claim: intake.Documents.Claim(w)}
}

// head reads the request's head. What is left is the tail.
func (c *call) head(m proto.Message) error {
	prefix, err := c.receive(c.request.Context(), c.claim, protocol.HeadPrefix, nil)
	if err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(prefix)
	if size > protocol.MaxHead {
		return store.Errorf(store.KindTooLarge, "read call", "a header of %d bytes; at most %d are allowed", size, protocol.MaxHead)
	}
	b, err := c.receive(c.request.Context(), c.claim, int64(size), nil)
	if err != nil {
		return err
	}
	if hasMoreFields(b, intake.MaxValues) {
		return store.Errorf(store.KindTooLarge, "read call", "a header of more than %d fields", intake.MaxValues)
	}
	if err := c.claim.ReserveParsing(c.request.Context(), len(b)); err != nil {
		return err
	}
	if err := proto.Unmarshal(b, m); err != nil {
		return store.Errorf(store.KindInvalid, "read call", "%w", err)
	}
	return nil
}

// hasMoreFields reports whether an encoded message has more than limit fields.
func hasMoreFields(message []byte, limit int) bool {
	for ; limit >= 0 && len(message) > limit; limit-- {
		_, _, n := protowire.ConsumeField(message)
		if n < 0 {
			return false // decoding reports it
		}
		message = message[n:]
	}
	return limit < 0
}

// peek returns n bytes that the next read has again.
func (c *call) peek(n int) ([]byte, error) {
	b, err := c.receive(c.request.Context(), c.claim, int64(n), nil)
	if err != nil {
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
