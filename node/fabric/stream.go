package fabric

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/cairn-storage/cairn/internal/arena"
)

// streamProtocol is the ALPN name of a stream: a TLS connection to the gRPC port that carries one
// call at a time. The calling goroutine writes the request and reads the reply, which saves gRPC's
// goroutine switches and three copies of each body.
const streamProtocol = "cairn-stream/1"

// streamTimeout bounds a call on a stream, which has no keepalive. Then gRPC repeats the call.
const streamTimeout = keepaliveTime

// A request or a reply on a stream is, with integers big-endian:
// u8 status | u16 method | u32 head length | u32 body length | u32 timeout in µs | head | body.
const streamHeaderLen = 15

// streamHeader is what precedes a message, without the lengths.
type streamHeader struct {
	status  byte
	method  Method
	timeout time.Duration // of a request: how long the caller waits
}

// stream is either end of a stream. One goroutine at a time sends or receives.
type stream struct {
	conn   *packedConn
	header [streamHeaderLen]byte // the last one received
}

// send writes a message. Small parts share a TLS record.
func (s *stream) send(h streamHeader, m *Message) error {
	buf := ioBuffers.Get()
	defer ioBuffers.Put(buf)
	record := append(buf[:0], h.status)
	record = binary.BigEndian.AppendUint16(record, uint16(h.method))
	record = binary.BigEndian.AppendUint32(record, uint32(len(m.Head)))
	record = binary.BigEndian.AppendUint32(record, uint32(m.BodyLen()))
	record = binary.BigEndian.AppendUint32(record, uint32(h.timeout.Microseconds()))
	var err error
	write := func(p []byte) {
		if err == nil && len(p) > 0 {
			_, err = s.conn.Conn.Write(p)
		}
	}
	add := func(p []byte) {
		n := min(len(p), maxRecord-len(record))
		record, p = append(record, p[:n]...), p[n:]
		if len(p) > 0 {
			whole := len(p) - len(p)%maxRecord
			write(record)
			write(p[:whole])
			record = append(record[:0], p[whole:]...)
		}
	}
	s.conn.packer.Cork()
	add(m.Head)
	for _, p := range m.Body {
		add(p)
	}
	write(record)
	if flushErr := s.conn.packer.Uncork(); err == nil {
		err = flushErr
	}
	return err
}

// await waits for the next message. A header lies in one TLS record, so after a read deadline
// has interrupted the wait, it can be repeated.
func (s *stream) await() error {
	_, err := io.ReadFull(s.conn.Conn, s.header[:])
	return err
}

// receive reads the message that await has found. Its body is one buffer of the arena.
func (s *stream) receive() (streamHeader, *Message, error) {
	h := streamHeader{
		status:  s.header[0],
		method:  Method(binary.BigEndian.Uint16(s.header[1:])),
		timeout: time.Duration(binary.BigEndian.Uint32(s.header[11:])) * time.Microsecond,
	}
	headLen := binary.BigEndian.Uint32(s.header[3:])
	bodyLen := binary.BigEndian.Uint32(s.header[7:])
	if !fitsStream(int(headLen), int(bodyLen)) {
		return h, nil, fmt.Errorf("message with a head of %d bytes and a body of %d", headLen, bodyLen)
	}
	m := &Message{Head: make([]byte, headLen)}
	if _, err := io.ReadFull(s.conn.Conn, m.Head); err != nil || bodyLen == 0 {
		return h, m, err
	}
	body := arena.Get(int(bodyLen))
	if _, err := io.ReadFull(s.conn.Conn, body); err != nil {
		arena.Put(body)
		return h, nil, err
	}
	m.Body, m.OnFree = [][]byte{body[:bodyLen:bodyLen]}, func() { arena.Put(body) }
	return h, m, nil
}

func fitsStream(headLen, bodyLen int) bool {
	return headLen <= maxHead && framePrefix+headLen+bodyLen <= maxMessage
}

// close ends a send or a receive that is under way. It does not wait for the peer, as TLS would.
func (s *stream) close() { s.conn.packer.Close() }
