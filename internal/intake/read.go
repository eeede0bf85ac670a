package intake

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Body describes a body for [Claim.Read].
type Body struct {
	io.Reader
	Size  int64 // as declared; negative if it is unknown
	Limit int64

	// Buffer, if not nil, returns memory for all of the body: Size bytes or more, or Limit if the
	// size is unknown. It is called at most once, and the caller frees what it returned.
	Buffer func() []byte
}

// sample is how much of a body must have arrived before its rate is trusted.
const sample = 512 << 10

// Read returns all of a body. Errors: [store.KindTooLarge], if it exceeds its limit or its declared
// size; [store.KindUnavailable], if there is no memory for it; [io.ErrUnexpectedEOF], if it is shorter
// than declared; and those of the reader.
func (c *Claim) Read(ctx context.Context, b Body) ([]byte, error) {
	whole := b.Size
	if whole < 0 {
		whole = b.Limit
	}
	if whole > b.Limit {
		return nil, errTooLarge(b.Limit)
	}
	c.setSize(whole)
	var buf []byte
	var err error
	for err == nil && int64(len(buf)) < whole {
		filled := len(buf)
		buf, err = c.grow(ctx, buf, b, whole)
		for err == nil && filled < len(buf) {
			var n int
			n, err = c.read(b, buf[filled:])
			filled += n
		}
		buf = buf[:filled]
	}
	if err == nil {
		err = c.readEnd(b, whole)
	}
	switch {
	case !errors.Is(err, io.EOF):
		return nil, err
	case int64(len(buf)) < b.Size:
		return nil, io.ErrUnexpectedEOF
	case buf == nil:
		return []byte{}, nil
	}
	return buf, nil
}

func errTooLarge(limit int64) error {
	return store.Errorf(store.KindTooLarge, "read request", "the body is too large; at most %d bytes are allowed", limit)
}

func (c *Claim) setSize(size int64) {
	if c.pooled {
		c.pool.mu.Lock()
		defer c.pool.mu.Unlock()
	}
	c.size = size
}

// grow returns a longer buffer that begins with the contents of buf.
func (c *Claim) grow(ctx context.Context, buf []byte, b Body, whole int64) ([]byte, error) {
	have := int64(len(buf))
	next := min(max(Small, min(8*have, sample), 2*have), whole)
	if b.Size >= 0 && have >= sample && c.waited*time.Duration(whole/have) < grace {
		next = whole
	}
	switch {
	case have == 0 && next < whole && (b.Size >= 0 || b.Buffer != nil) && c.pool.takeSpare(c, whole):
		c.pooled, next = true, whole
	case have > 0:
		err := c.take(ctx, next-have)
		if err != nil {
			return buf, err
		}
	}
	var larger []byte
	if next == whole && b.Buffer != nil {
		larger = b.Buffer()[:whole]
	} else {
		larger = make([]byte, next)
	}
	copy(larger, buf)
	return larger, nil
}

// readEnd returns io.EOF if the body has no more bytes.
func (c *Claim) readEnd(r io.Reader, whole int64) error {
	var extra [1]byte
	for {
		n, err := c.read(r, extra[:])
		if n > 0 {
			return errTooLarge(whole)
		}
		if err != nil {
			return err
		}
	}
}

// read is one wait for the client.
func (c *Claim) read(r io.Reader, p []byte) (int, error) {
	if !c.pooled {
		return r.Read(p)
	}
	c.beginWait(false)
	n, err := r.Read(p)
	if c.endWait(n) {
		return 0, errBusy()
	}
	return n, err
}

// Meter is a reader for a parser that keeps what it reads, up to a limit of its own.
type Meter struct {
	ctx   context.Context
	claim *Claim // nil once it is closed
	r     io.Reader
	paid  int // bytes that may be read without taking more
	err   error
}

// Meter returns a reader that takes memory for the bytes of r, and two copies, before it reads them.
func (c *Claim) Meter(ctx context.Context, r io.Reader) *Meter {
	return &Meter{ctx: ctx, claim: c, r: r, paid: Small}
}

// Read implements io.Reader.
func (m *Meter) Read(p []byte) (int, error) {
	const step = 32 << 10
	if m.claim == nil {
		return m.r.Read(p)
	}
	if m.paid == 0 && m.err == nil {
		m.paid, m.err = step, m.claim.take(m.ctx, 3*step)
	}
	if m.err != nil {
		return 0, m.err
	}
	n, err := m.claim.read(m.r, p[:min(len(p), m.paid)])
	m.paid -= n
	if store.Is(err, store.KindUnavailable) {
		m.err = err
	}
	return n, err
}

// Close releases the claim, and lets further reads pass. It returns the error, if any, with which a
// read failed for lack of memory: the parser may have hidden it.
func (m *Meter) Close() error {
	m.claim.Release()
	m.claim = nil
	return m.err
}
