package s3api

import (
	"bufio"
	"bytes"
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"io"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

const (
	// placing is how many blobs of one body are placed at a time.
	placing = 4
	// hashStep is how much is read before it is handed to the hashes.
	hashStep = 256 << 10

	unknownSize = -1
)

// stored is a body that is durable, and what was learned while it passed.
type stored struct {
	machine.Body
	size int64
	sums *checksum.Sums
	tag  [md5.Size]byte // its MD5, or what must stand for that
}

// etag returns the body's entity tag without quotes.
func (s *stored) etag() string { return hex.EncodeToString(s.tag[:]) }

// writer places one body.
type writer struct {
	g    *Gateway
	to   destination
	part int
	hash *checksum.Stream

	share share
	own   chan struct{} // holds a token while the writer's own buffer is in use

	group  *errgroup.Group
	ctx    context.Context // of the group
	placed []*placedRun    // one a blob, filled in when it is placed
}

type placedRun struct {
	receipt store.Placed
	frame   frame.Frame
}

// storeBody reads body to its end, which must come after exactly size bytes
// (or after at most maxBody, if size is unknownSize), and makes it durable for
// the request's object, sealed under q.sealing. It computes MD5 and algs on the
// way. Without an error the result is complete; otherwise blobs that were placed
// are orphans, which the engine collects.
func (q *request) storeBody(body io.Reader, size int64, class store.Class, algs []checksum.Algorithm) (*stored, error) {
	body, err := q.withinQuota(body, size)
	if err != nil {
		return nil, err
	}
	estimate := size
	if size == unknownSize {
		estimate = frame.Max
	}
	w := &writer{
		g: q.g, part: max(q.part, 1), hash: q.g.hasher.Start(estimate, algs...),
		to:    destination{owner: q.objectOwner(), class: class, compress: class == store.ClassArchive && q.home == nil, key: q.sealing.Key},
		share: share{budget: q.g.uploads, account: q.owner()}, own: make(chan struct{}, 1),
	}
	defer w.hash.Close()
	s, err := w.store(q.ctx(), body, size)
	if err != nil {
		return nil, err
	}
	s.tag = q.sealing.Tag(s.sums.MD5)
	return s, nil
}

func (w *writer) store(ctx context.Context, body io.Reader, size int64) (*stored, error) {
	if size != unknownSize && size <= machine.MaxInline {
		return w.inline(body, int(size))
	}
	w.group, w.ctx = errgroup.WithContext(ctx)
	w.group.SetLimit(placing)
	total, err := w.read(body, size)
	// A failure to place ends the reading too; it is the cause to report. A body
	// that failed to be read has its own: its connection's end cancels ctx.
	if perr := w.group.Wait(); err == nil || errors.Is(err, context.Canceled) {
		err = perr
	}
	if err != nil {
		return nil, err
	}
	return &stored{Body: w.body(), size: total, sums: w.hash.Sum()}, nil
}

// measured reads the start of a body of unknown size: one that ends there has a
// size, and fits its row. The body it returns is the whole of it.
func measured(body io.Reader) (whole io.Reader, size int64, err error) {
	start := make([]byte, machine.MaxInline+1)
	n, err := fill(body, start)
	whole = io.MultiReader(bytes.NewReader(start[:n]), body)
	switch {
	case err == io.EOF:
		return whole, int64(n), nil
	case err != nil:
		return nil, 0, bodyError(err)
	}
	return whole, unknownSize, nil
}

// inline reads a body that its row will hold.
func (w *writer) inline(body io.Reader, size int) (*stored, error) {
	b := make([]byte, size, frame.SealedLen(size))
	if _, err := fill(body, b); err != nil {
		return nil, bodyError(shortBody(err))
	}
	if err := expectEOF(body); err != nil {
		return nil, err
	}
	w.hash.Write(b, nil)
	s := &stored{Body: machine.Body{Inline: b}, size: int64(size), sums: w.hash.Sum()}
	if w.to.key != nil && size > 0 {
		s.Frames = []frame.Frame{{Size: uint32(size)}}
		s.Inline = w.to.key.Seal(b[:0], b, &s.Frames[0], frame.Place{Part: w.part, Last: true})
	}
	return s, nil
}

// read cuts body into blobs and starts placing them.
func (w *writer) read(body io.Reader, size int64) (total int64, err error) {
	p := &pace{Reader: body}
	body = p
	end := size
	var ahead *bufio.Reader // tells whether a body of unknown size goes on
	if size == unknownSize {
		end, ahead = maxBody+1, bufio.NewReaderSize(body, 1)
		body = ahead
	}
	for at := (frame.Place{Part: w.part}); !at.Last; at.Offset = total {
		b, n, err := w.readRun(body, p, end-total, leastBlob(end-total, len(w.placed), ahead != nil))
		if err == nil && ahead != nil {
			_, err = ahead.Peek(1)
		}
		total += int64(n)
		at.Last = total == size || ahead != nil && err == io.EOF
		switch {
		case err != nil && !(at.Last && err == io.EOF):
			b.done()
			return total, bodyError(shortBody(err))
		case total > maxBody:
			b.done()
			return total, s3err.New(s3err.EntityTooLarge)
		}
		w.place(b, n, at)
	}
	if ahead != nil {
		return total, nil
	}
	return total, expectEOF(body)
}

// readRun fills one buffer with at least least of the left bytes, and the caller must
// be done with it, also after an error. io.EOF means that the body ended before that.
func (w *writer) readRun(body io.Reader, p *pace, left int64, least int) (b *buffer, n int, err error) {
	if b, err = w.takeBuffer(least, p.blobSize(left, least)); err != nil {
		return nil, 0, err
	}
	began, hashed := p.reading, 0
	for err == nil {
		if n == len(b.b) {
			w.share.judge(p.bytes, p.reading)
			larger := w.grown(b, p.blobSize(left, least))
			if larger == nil {
				break
			}
			b = larger
		}
		if n >= least && p.reading-began > 2*fillTime {
			w.share.judge(int64(n), p.reading-began)
			w.share.queued.Store(0)
			*p = pace{Reader: p.Reader} // the client has slowed down
			break
		}
		var step int
		step, err = body.Read(b.b[n:min(hashed+hashStep, len(b.b))])
		if n += step; n == len(b.b) && err == io.EOF && int64(n) == left {
			err = nil
		}
		if n == len(b.b) || n-hashed == hashStep {
			hashed = w.hashUpTo(b, hashed, n)
		}
		if err == nil {
			err = w.ctx.Err()
		}
	}
	w.hashUpTo(b, hashed, n)
	return b, n, err
}

func (w *writer) hashUpTo(b *buffer, from, to int) int {
	if to > from {
		b.users.Add(1)
		w.hash.Write(b.b[from:to], b.done)
	}
	return to
}

// grown moves the bytes of the writer's own buffer, which is full, to one of up to most bytes.
// It returns nil if b is another buffer, or no larger one is due or free.
func (w *writer) grown(b *buffer, most int) *buffer {
	if b.charge > 0 {
		return nil
	}
	larger := w.borrowed(len(b.b), most)
	if larger != nil {
		copy(larger.b, b.b)
		b.done()
	}
	return larger
}

// place puts the first n bytes of b as the body's next blob, and is then done
// with b. While it is written the hashes may wait for company; then they give
// the buffer back soon.
func (w *writer) place(b *buffer, n int, at frame.Place) {
	p := new(placedRun)
	w.placed = append(w.placed, p)
	w.group.Go(func() (err error) {
		defer b.done()
		defer w.share.turn(w.ctx)()
		p.receipt, p.frame, err = w.g.putRun(w.ctx, &w.to, at, b.b[:n])
		w.hash.Flush()
		return err
	})
}

// body returns what the blobs' puts gave, in their order.
func (w *writer) body() (b machine.Body) {
	for _, p := range w.placed {
		b.Placed = append(b.Placed, p.receipt)
		if w.to.framed() {
			b.Frames = append(b.Frames, p.frame)
		}
	}
	return b
}

// fill reads until p is full. Unlike io.ReadFull it gives the reader's own error:
// the end of a body must not be taken for its being cut short, nor the reverse.
func fill(r io.Reader, p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var m int
		m, err = r.Read(p[n:])
		n += m
	}
	if n == len(p) {
		err = nil
	}
	return n, err
}

// shortBody turns a body's early end into the error of a body's early end.
func shortBody(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// expectEOF reads the end of the body, which carries the last checks of a
// chunked one.
func expectEOF(body io.Reader) error {
	var b [1]byte
	for range 100 {
		switch n, err := body.Read(b[:]); {
		case n > 0:
			return errLongBody()
		case err == io.EOF:
			return nil
		case err != nil:
			return bodyError(err)
		}
	}
	return io.ErrNoProgress
}
