package nbd

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
)

// Client is a connection to an export of any NBD server, with simple replies, as
// the Linux kernel makes it. Its methods may be called concurrently, and as many
// requests are in flight. It never connects again: when the connection dies,
// every request that was not answered, and every later one, fails with
// [ErrConnection], and its outcome is unknown.
type Client struct {
	conn net.Conn
	raw  net.Conn // the socket, also below TLS
	in   *bufio.Reader
	info Info          // from the latest INFO or GO
	lost chan struct{} // closed when broken is set

	send sync.Mutex // held while a request is written

	mu      sync.Mutex
	last    uint64             // cookie
	waiting map[uint64]*answer // by cookie
	broken  error              // why nothing is answered any more
}

// ErrConnection marks the errors of requests that were not answered.
var ErrConnection = errors.New("the connection to the server is lost")

// answer is a request that waits for its reply.
type answer struct {
	read []byte // filled by the reply
	done chan error
}

// Connect connects to an export by its name.
func Connect(ctx context.Context, network, address, export string) (*Client, error) {
	return ConnectTLS(ctx, network, address, export, nil)
}

// ConnectTLS is [Connect] that starts TLS before it names the export, unless secure is nil.
func ConnectTLS(ctx context.Context, network, address, export string, secure *tls.Config) (*Client, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := clientOn(conn)
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	if err := c.handshake(export, secure); err != nil {
		return nil, errors.Join(fmt.Errorf("connect to export %q: %w", export, err), conn.Close())
	}
	if !stop() {
		return nil, ctx.Err()
	}
	go c.receive()
	return c, nil
}

func clientOn(conn net.Conn) *Client {
	return &Client{conn: conn, raw: conn, in: bufio.NewReaderSize(conn, 64<<10), lost: make(chan struct{}), waiting: map[uint64]*answer{}}
}

// handshake agrees on the fixed newstyle and asks for the export.
func (c *Client) handshake(export string, secure *tls.Config) error {
	if err := c.greet(secure); err != nil {
		return err
	}
	return c.askAbout(optGo, export)
}

// greet agrees on the fixed newstyle and starts TLS, unless secure is nil.
func (c *Client) greet(secure *tls.Config) error {
	var greeting [18]byte
	if _, err := io.ReadFull(c.in, greeting[:]); err != nil {
		return err
	}
	if binary.BigEndian.Uint64(greeting[:]) != magicGreeting || binary.BigEndian.Uint64(greeting[8:]) != magicOption {
		return errors.New("the server does not speak newstyle NBD")
	}
	if _, err := c.conn.Write(binary.BigEndian.AppendUint32(nil, flagFixedNewstyle|flagNoZeroes)); err != nil {
		return err
	}
	if secure != nil {
		if err := c.ask(optStartTLS, nil); err != nil {
			return err
		}
		c.conn = tls.Client(c.conn, secure)
		c.in.Reset(c.conn) // drops what came in clear behind the reply
	}
	return nil
}

// askAbout sends INFO or GO.
func (c *Client) askAbout(opt option, export string, wanted ...infoType) error {
	c.info = Info{}
	name := append(binary.BigEndian.AppendUint32(nil, uint32(len(export))), export...)
	data := binary.BigEndian.AppendUint16(name, uint16(len(wanted)))
	for _, t := range wanted {
		data = binary.BigEndian.AppendUint16(data, uint16(t))
	}
	return c.ask(opt, data)
}

// ask sends an option and reads all replies to it.
func (c *Client) ask(opt option, data []byte) error {
	b := binary.BigEndian.AppendUint64(nil, magicOption)
	b = binary.BigEndian.AppendUint32(b, uint32(opt))
	b = binary.BigEndian.AppendUint32(b, uint32(len(data)))
	if _, err := c.conn.Write(append(b, data...)); err != nil {
		return err
	}
	for {
		done, err := c.optionReply()
		if err != nil || done {
			return err
		}
	}
}

// optionReply reads one reply to an option; the last one is an acknowledgement or an
// error.
func (c *Client) optionReply() (done bool, err error) {
	var head [lenOptionReply]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return false, err
	}
	code, n := replyCode(binary.BigEndian.Uint32(head[12:])), binary.BigEndian.Uint32(head[16:])
	if binary.BigEndian.Uint64(head[:]) != magicOptionReply || n > maxOption {
		return false, violation("reply to an option")
	}
	payload := make([]byte, n)
	if _, err := io.ReadFull(c.in, payload); err != nil {
		return false, err
	}
	switch {
	case code == repAck:
		return true, nil
	case code >= 1<<31:
		return false, &rejection{code, string(payload)}
	case code == repInfo && len(payload) == 12 && infoType(binary.BigEndian.Uint16(payload)) == infoExport:
		c.info.Size = int64(binary.BigEndian.Uint64(payload[2:]))
		c.info.ReadOnly = binary.BigEndian.Uint16(payload[10:])&flagReadOnly != 0
	case code == repInfo && len(payload) > 2 && infoType(binary.BigEndian.Uint16(payload)) == infoRoute:
		return false, json.Unmarshal(payload[2:], &c.info.Route)
	}
	return false, nil
}

// Size returns the export's size in bytes when the client connected.
func (c *Client) Size() int64 { return c.info.Size }

// Read fills p with the bytes at off.
func (c *Client) Read(p []byte, off int64) error {
	return c.do(cmdRead, 0, off, len(p), nil, p)
}

// Write writes p at off; with fua it is durable on return.
func (c *Client) Write(p []byte, off int64, fua bool) error {
	var flags uint16
	if fua {
		flags = cmdFlagFUA
	}
	return c.do(cmdWrite, flags, off, len(p), p, nil)
}

// Flush makes durable what was answered before.
func (c *Client) Flush() error { return c.do(cmdFlush, 0, 0, 0, nil, nil) }

// Trim says that n bytes at off are no longer needed.
func (c *Client) Trim(off int64, n int) error { return c.do(cmdTrim, 0, off, n, nil, nil) }

// Zero makes n bytes at off read as zeros.
func (c *Client) Zero(off int64, n int) error { return c.do(cmdWriteZeroes, 0, off, n, nil, nil) }

// do sends a request and waits for its reply. An error of the server is a
// [syscall.Errno].
func (c *Client) do(cmd command, flags uint16, off int64, n int, payload, read []byte) error {
	a := &answer{read: read, done: make(chan error, 1)}
	cookie, err := c.expect(a)
	if err != nil {
		return err
	}
	var head [lenRequest]byte
	binary.BigEndian.PutUint32(head[0:], magicRequest)
	binary.BigEndian.PutUint16(head[4:], flags)
	binary.BigEndian.PutUint16(head[6:], uint16(cmd))
	binary.BigEndian.PutUint64(head[8:], cookie)
	binary.BigEndian.PutUint64(head[16:], uint64(off))
	binary.BigEndian.PutUint32(head[24:], uint32(n))
	c.send.Lock()
	_, err = (&net.Buffers{head[:], payload}).WriteTo(c.conn)
	c.send.Unlock()
	if err != nil {
		c.raw.Close() // receive ends, and with it all that wait
	}
	return <-a.done
}

func (c *Client) expect(a *answer) (cookie uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken != nil {
		return 0, c.broken
	}
	c.last++
	c.waiting[c.last] = a
	return c.last, nil
}

// receive hands replies to those who wait, until the connection ends.
func (c *Client) receive() {
	err := error(nil)
	for err == nil {
		err = c.reply()
	}
	c.raw.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.broken = fmt.Errorf("%w: %w", ErrConnection, err)
	for _, a := range c.waiting {
		a.done <- c.broken
	}
	c.waiting = nil
	close(c.lost)
}

func (c *Client) reply() error {
	var head [lenSimpleReply]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return err
	}
	cookie := binary.BigEndian.Uint64(head[8:])
	c.mu.Lock()
	a := c.waiting[cookie]
	c.mu.Unlock()
	if binary.BigEndian.Uint32(head[:]) != magicSimpleReply || a == nil {
		return violation("reply to an unknown request")
	}
	var result error
	if e := binary.BigEndian.Uint32(head[4:]); e != 0 {
		result = syscall.Errno(e)
	} else if _, err := io.ReadFull(c.in, a.read); err != nil {
		return err // it is still waiting, and told with the others
	}
	c.mu.Lock()
	delete(c.waiting, cookie)
	c.mu.Unlock()
	a.done <- result
	return nil
}

// Close disconnects. Requests in flight are finished by the server and not
// waited for here.
func (c *Client) Close() error {
	var head [lenRequest]byte
	binary.BigEndian.PutUint32(head[0:], magicRequest)
	binary.BigEndian.PutUint16(head[6:], uint16(cmdDisc))
	c.send.Lock()
	_, werr := c.conn.Write(head[:])
	c.send.Unlock()
	if err := c.conn.Close(); werr == nil && !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil // it was lost before, or the server has hung up at once
}
