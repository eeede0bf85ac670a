package fabric

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// maxStreams bounds the streams to one peer. Further calls share the gRPC connections.
	maxStreams = 64
	// redialDelay is how long a peer that accepted no stream is not asked again.
	redialDelay = 5 * time.Second
	// idleStreamLife is how long an unused stream stays open, at least. At most it is twice that.
	idleStreamLife = time.Minute
)

// streamPool holds the streams to one peer. A call never waits for a stream: if none is idle,
// it uses gRPC, and one more is dialed in the background.
type streamPool struct {
	addr string
	tls  *tls.Config
	life context.Context // its end closes all streams

	mu       sync.Mutex
	idle     []*pooledStream // the most recently used one last
	unused   int             // how many of the first in idle no call has taken since the last trim
	open     int
	dialing  bool
	nextDial time.Time
	trimming bool
}

// pooledStream is the calling end of a stream.
type pooledStream struct {
	stream
	detach      func() bool   // from the pool's life
	interrupted chan struct{} // gets a value when interrupt has run
}

// take returns an idle stream, or nil.
func (p *streamPool) take() *pooledStream {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		s := p.idle[last]
		p.idle = slices.Delete(p.idle, last, last+1)
		p.unused = min(p.unused, last)
		return s
	}
	if !p.dialing && p.open < maxStreams && time.Now().After(p.nextDial) {
		p.dialing = true
		go p.grow()
	}
	return nil
}

func (p *streamPool) put(s *pooledStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, s)
}

// discard closes a stream that is not idle.
func (p *streamPool) discard(s *pooledStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked(s)
}

// fail closes a broken stream and all idle ones, which are probably broken too.
func (p *streamPool) fail(s *pooledStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked(append(p.idle, s)...)
	p.idle, p.unused = nil, 0
}

func (p *streamPool) closeLocked(streams ...*pooledStream) {
	for _, s := range streams {
		s.detach()
		s.close()
		p.open--
	}
}

func (p *streamPool) grow() {
	s, err := p.dial()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dialing = false
	if err != nil {
		p.nextDial = time.Now().Add(redialDelay)
		return
	}
	p.idle = append(p.idle, s)
	p.open++
	if !p.trimming {
		p.trimming = true
		time.AfterFunc(idleStreamLife, p.trim)
	}
}

// trim closes the streams that were not needed since it last ran.
func (p *streamPool) trim() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeLocked(p.idle[:p.unused]...)
	p.idle = slices.Delete(p.idle, 0, p.unused)
	p.unused = len(p.idle)
	p.trimming = p.open > 0
	if p.trimming {
		time.AfterFunc(idleStreamLife, p.trim)
	}
}

func (p *streamPool) dial() (*pooledStream, error) {
	ctx, cancel := context.WithTimeout(p.life, keepaliveTimeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", p.addr)
	if err != nil {
		return nil, err
	}
	conn, info, err := newPackedTLS(offerStreams(p.tls)).ClientHandshake(ctx, p.tls.ServerName, raw)
	if err == nil && info.(connInfo).State.NegotiatedProtocol != streamProtocol {
		err = errors.ErrUnsupported
	}
	if err != nil {
		raw.Close()
		return nil, err
	}
	s := &pooledStream{stream: stream{conn: conn.(*packedConn)}, interrupted: make(chan struct{}, 1)}
	s.detach = context.AfterFunc(p.life, s.close)
	return s, nil
}

// call makes a call on a stream that was taken from the pool, and gives the stream back. After an
// error the outcome is unknown.
func (p *streamPool) call(ctx context.Context, s *pooledStream, m Method, req *Message) (h streamHeader, reply *Message, err error) {
	now, timeout := time.Now(), streamTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, max(deadline.Sub(now), 0))
	}
	giveUp := now.Add(streamTimeout)
	_ = s.conn.SetDeadline(giveUp) // if it is closed, send fails
	stop := context.AfterFunc(ctx, s.interrupt)
	unanswered := false
	err = s.send(streamHeader{method: m, timeout: timeout}, req)
	if err == nil {
		err = s.await()
		unanswered = errors.Is(err, os.ErrDeadlineExceeded)
	}
	if err == nil {
		h, reply, err = s.receive()
	}
	canceled := !stop()
	if canceled {
		<-s.interrupted
	}
	switch {
	case err == nil:
		p.put(s)
	case !canceled:
		p.fail(s)
	case unanswered:
		go p.skipReply(s, giveUp)
	default:
		p.discard(s)
	}
	return h, reply, err
}

// interrupt ends the send or the receive that is under way.
func (s *pooledStream) interrupt() {
	_ = s.conn.SetDeadline(time.Unix(1, 0))
	s.interrupted <- struct{}{}
}

// skipReply saves the stream of a canceled call. Hedged reads cancel often, and a new stream
// costs a handshake.
func (p *streamPool) skipReply(s *pooledStream, giveUp time.Time) {
	var reply *Message
	err := errors.Join(s.conn.SetDeadline(giveUp), s.await())
	if err == nil {
		_, reply, err = s.receive()
	}
	if err != nil {
		p.fail(s)
		return
	}
	reply.Release()
	p.put(s)
}
