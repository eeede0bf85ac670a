package remote

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/sockio"
)

// maxInline is the largest request that its caller writes itself: one TLS record. A larger one may
// block, and meanwhile the node may reject it or report that it waits.
const maxInline = 16 << 10

// spareIdle is how long a connection stays idle while another one serves the calls. What a burst
// has opened would cost the node a descriptor and its buffers for each of thousands of mounts.
const spareIdle = 10 * time.Second

// pool is an HTTP/1.1 client in which the calling goroutine does the I/O. [http.Transport] passes
// each call through two more goroutines and copies its body.
type pool struct {
	settings *http.Transport // how to dial, and the limits

	mu    sync.Mutex
	idle  []*pooledConn // the most recently used one last
	slots map[lane]chan struct{}
}

// lane is the calls that share a limit. Calls that move data may wait long for the filesystem's
// throughput, and must not hold up those that keep the session.
type lane struct {
	node string
	data bool
}

type pooledConn struct {
	*tls.Conn
	node     string
	in       *bufio.Reader
	lastUsed time.Time
}

// post is a request that may be sent more than once.
type post struct {
	lane
	path    string
	header  http.Header
	body    [2][]byte                  // not read after do has returned
	waiting func(status int)           // if set, it is called for each interim response
	read    func(*http.Response) error // takes the final response
}

// do sends a request and returns the error of its read function, or one of [broken].
func (p *pool) do(ctx context.Context, q *post) error {
	slots := p.slotsOf(q.lane)
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil { // also if a slot was free at the same time
		return broken(q.node, ctx.Err())
	}
	if c := p.take(q.node); c != nil {
		if answered, err := p.send(ctx, c, q); answered || ctx.Err() != nil {
			return err
		}
		p.closeIf(func(c *pooledConn) bool { return c.node == q.node }) // the node closed it, and so the others
	}
	c, err := p.dial(ctx, q.node)
	if err != nil {
		return broken(q.node, err)
	}
	_, err = p.send(ctx, c, q)
	return err
}

// send makes one exchange, and keeps the connection if it is fit for another.
func (p *pool) send(ctx context.Context, c *pooledConn, q *post) (answered bool, err error) {
	stop := context.AfterFunc(ctx, c.abort)
	var writing sync.WaitGroup
	head := q.head()
	inline := len(head)+len(q.body[1]) <= maxInline
	if inline {
		_, err = c.Write(append(head, q.body[1]...))
	} else {
		// A failed write shows in the response, or in the lack of one.
		writing.Go(func() { _ = sockio.Corked(c.Conn, func() error { return writeAll(c, head, q.body[1]) }) })
	}
	var resp *http.Response
	for err == nil && resp == nil {
		resp, err = http.ReadResponse(c.in, nil)
		if err == nil && resp.StatusCode < http.StatusOK {
			if q.waiting != nil {
				q.waiting(resp.StatusCode)
			}
			answered, resp = true, nil
		}
	}
	reusable := false
	if err != nil {
		err = broken(q.node, errors.Join(ctx.Err(), err))
	} else {
		answered, err = true, q.read(resp)
		reusable = (err == nil || inline && !errors.As(err, new(*brokenError))) && !resp.Close && atEnd(resp.Body)
	}
	if !reusable {
		c.abort()
	}
	writing.Wait()
	if stop() && reusable {
		p.put(c)
	}
	return answered, err
}

// head returns the request up to the second part of its body.
func (q *post) head() []byte {
	b := bytes.NewBuffer(make([]byte, 0, 1<<10+len(q.body[0])+min(len(q.body[1]), maxInline)))
	fmt.Fprintf(b, "POST %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: Go-http-client/1.1\r\nContent-Length: %d\r\n",
		q.path, q.node, len(q.body[0])+len(q.body[1]))
	_ = q.header.WriteSubset(b, map[string]bool{"Host": true}) // a buffer does not fail
	b.WriteString("\r\n")
	b.Write(q.body[0])
	return b.Bytes()
}

func writeAll(w io.Writer, parts ...[]byte) error {
	for _, p := range parts {
		if _, err := w.Write(p); err != nil {
			return err
		}
	}
	return nil
}

func atEnd(r io.Reader) bool {
	n, err := r.Read(make([]byte, 1))
	return n == 0 && err == io.EOF
}

// abort ends all I/O. Unlike Close it does not wait for the peer.
func (c *pooledConn) abort() { c.NetConn().Close() }

func (p *pool) dial(ctx context.Context, node string) (*pooledConn, error) {
	raw, err := p.settings.DialContext(ctx, "tcp", node)
	if err != nil {
		return nil, err
	}
	trust := p.settings.TLSClientConfig.Clone()
	trust.DynamicRecordSizingDisabled = true
	if trust.ServerName == "" {
		trust.ServerName, _, _ = net.SplitHostPort(node) // it was dialed, so it is valid
	}
	ctx, cancel := context.WithTimeout(ctx, p.settings.TLSHandshakeTimeout)
	defer cancel()
	secure := tls.Client(raw, trust)
	if err := secure.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}
	return &pooledConn{Conn: secure, node: node, in: bufio.NewReader(secure)}, nil
}

func (p *pool) slotsOf(l lane) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slots[l] == nil {
		p.slots[l] = make(chan struct{}, p.settings.MaxConnsPerHost)
	}
	return p.slots[l]
}

// take returns an idle connection to a node, or nil. It closes those that have been idle too long.
func (p *pool) take(node string) *pooledConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expire(p.settings.IdleConnTimeout)
	for i, c := range slices.Backward(p.idle) {
		if c.node == node {
			p.idle = slices.Delete(p.idle, i, i+1)
			return c
		}
	}
	return nil
}

func (p *pool) put(c *pooledConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expire(spareIdle)
	c.lastUsed = time.Now()
	p.idle = append(p.idle, c)
}

// expire closes the connections that have been idle for longer than limit. The caller holds mu.
func (p *pool) expire(limit time.Duration) {
	for len(p.idle) > 0 && time.Since(p.idle[0].lastUsed) > limit {
		p.idle[0].abort()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}

// closeIf closes the idle connections that match.
func (p *pool) closeIf(match func(*pooledConn) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = slices.DeleteFunc(p.idle, func(c *pooledConn) bool {
		gone := match(c)
		if gone {
			c.abort()
		}
		return gone
	})
}
