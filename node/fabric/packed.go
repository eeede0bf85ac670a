package fabric

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"

	"google.golang.org/grpc/credentials"

	"github.com/cairn-storage/cairn/internal/sockio"
)

// packedTLS is TLS with fewer and larger system calls. A record has 16 KiB at
// most, and crypto/tls gives and takes records one by one: bulk data would cost
// a read and a write for each, which is more than its encryption. Here all
// records of one Write go out together, and what has arrived is read together.
type packedTLS struct {
	credentials.TransportCredentials
}

func newPackedTLS(cfg *tls.Config) credentials.TransportCredentials {
	cfg = cfg.Clone()
	cfg.DynamicRecordSizingDisabled = true // small first records are for web pages
	return packedTLS{credentials.NewTLS(cfg)}
}

func (c packedTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return pack(raw, func(p *packer) (net.Conn, credentials.AuthInfo, error) {
		return c.TransportCredentials.ClientHandshake(ctx, authority, p)
	})
}

func (c packedTLS) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return pack(raw, func(p *packer) (net.Conn, credentials.AuthInfo, error) {
		return c.TransportCredentials.ServerHandshake(p)
	})
}

func (c packedTLS) Clone() credentials.TransportCredentials {
	return packedTLS{c.TransportCredentials.Clone()}
}

// pack puts a packer below a handshake's connection.
func pack(raw net.Conn, handshake func(*packer) (net.Conn, credentials.AuthInfo, error)) (net.Conn, credentials.AuthInfo, error) {
	giveBack := func() {}
	if borrowed, ok := raw.(*borrowedConn); ok {
		raw = borrowed.Conn
		giveBack = borrowed.giveBack
	}
	tcp, ok := sockio.Wrap(raw).(*sockio.Conn)
	if !ok {
		return nil, nil, fmt.Errorf("fabric: a connection of %T is not TCP", raw)
	}
	p := &packer{Corker: sockio.Corker{Conn: tcp, Pool: ioBuffers}, in: inbound{conn: tcp}, giveBack: giveBack}
	conn, info, err := handshake(p)
	if err != nil {
		return nil, nil, err
	}
	who, ok := info.(credentials.TLSInfo)
	if !ok {
		return nil, nil, fmt.Errorf("fabric: a connection with %s instead of TLS", info.AuthType())
	}
	ended, end := context.WithCancel(context.Background())
	return &packedConn{Conn: conn, packer: p, end: end}, connInfo{who, ended}, nil
}

// connInfo is what a call can learn of its connection: who is at the other end, and
// when the connection has ended. gRPC forgets what it had to send then, and never
// says that it does not read it any more.
type connInfo struct {
	credentials.TLSInfo
	ended context.Context
}

// packedConn is a TLS connection over a packer. Its reader and its writer are one
// goroutine each.
type packedConn struct {
	net.Conn
	packer *packer
	end    context.CancelFunc

	writing sync.Mutex // held by Write

	plain []byte // of ioBuffers: decrypted and not read yet
	r     int    // how much of it was
}

// Read implements [net.Conn]. All whole records that are here are decrypted at
// once: gRPC wakes the receiver of a stream for each of its frames, and for one
// that is still awake it need not.
func (c *packedConn) Read(b []byte) (int, error) {
	if c.plain == nil {
		if !c.packer.in.whole() {
			return c.Conn.Read(b)
		}
		if err := c.decrypt(); err != nil {
			return 0, err
		}
	}
	n := copy(b, c.plain[c.r:])
	if c.r += n; c.r == len(c.plain) {
		ioBuffers.Put(c.plain)
		c.plain = nil
	}
	return n, nil
}

// decrypt reads while crypto/tls need not wait for the peer. That takes a peer for
// granted which sends data in each record, as ours do once they are connected;
// another delays what it sends itself.
func (c *packedConn) decrypt() error {
	buf, n := ioBuffers.Get(), 0
	for len(buf)-n >= maxRecord && c.packer.in.whole() {
		m, err := c.Conn.Read(buf[n:])
		if n += m; err != nil && n == 0 {
			ioBuffers.Put(buf)
			return err
		} else if err != nil {
			break // it comes again
		}
	}
	c.plain, c.r = buf[:n], 0
	return nil
}

// Close implements [net.Conn]. It ends a write that is under way, and waits for it:
// nothing reaches the peer behind it.
func (c *packedConn) Close() error {
	err := c.Conn.Close()
	c.writing.Lock()
	defer c.writing.Unlock()
	c.end()
	return err
}

func (c *packedConn) Write(b []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	c.packer.Cork()
	n, err := c.Conn.Write(b)
	if perr := c.packer.Uncork(); err == nil && perr != nil {
		return 0, perr
	}
	return n, err
}

// packer is the connection below TLS. Its writers are the one goroutine that corks
// it and crypto/tls's own answers, such as alerts.
type packer struct {
	sockio.Corker
	in       inbound
	giveBack func() // returns the descriptor to the reserve, if it came from there
}

func (p *packer) Close() error {
	defer p.giveBack()
	return p.Corker.Close()
}

func (p *packer) Read(b []byte) (int, error) { return p.in.Read(b) }
