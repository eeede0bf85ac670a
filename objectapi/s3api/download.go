package s3api

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// readAhead is how many pieces are fetched while one is sent.
	readAhead = 2
	// crowdedPiece is the largest piece while download memory is crowded, so
	// that many slow clients share it.
	crowdedPiece = 1 << 20
)

// download fetches the bytes of a source in order, some pieces ahead. It
// belongs to one goroutine; close it.
type download struct {
	src     *source
	ctx     context.Context
	cancel  context.CancelFunc
	current *fetched
	err     error  // sticky
	opened  []byte // a buffer of the store, for what is sealed
	one     [1][]byte

	ahead   chan *fetched // nil: fetch on the caller's goroutine
	running sync.WaitGroup
}

// fetched is a piece that is there, or will be when ready is closed.
type fetched struct {
	g      *Gateway
	parts  [][]byte      // its bytes, unless they are sealed
	sealed *frame.Opener // gives them then
	bytes  *store.Bytes
	charge int
	err    error
	ready  chan struct{}
}

func (f *fetched) release() {
	if f.bytes != nil {
		f.bytes.Release()
	}
	if f.charge > 0 {
		f.g.downloads.give(f.charge)
	}
	f.bytes, f.parts, f.sealed, f.charge = nil, nil, nil, 0
}

// fetch starts fetching what is left of s. One that needs a client's key must
// have been unlocked.
func (s *source) fetch(ctx context.Context) *download {
	d := &download{src: s}
	d.ctx, d.cancel = context.WithCancel(ctx)
	if !s.unlocked {
		d.err = s.unlock(ctx, nil)
	}
	if d.err != nil || s.single() {
		return d
	}
	d.ahead = make(chan *fetched, readAhead-1)
	d.running.Add(1)
	go d.run()
	return d
}

// errCollected says that the object was replaced and its data collected while
// it was read.
var errCollected = errors.New("the object was replaced and its data collected")

// next returns the next bytes, which are valid until the next call; io.EOF
// behind the last. An error comes again at every further call.
func (d *download) next() ([][]byte, error) {
	if d.err != nil {
		return nil, d.err
	}
	if f := d.current; f != nil && f.sealed != nil && f.sealed.Left() > 0 {
		return d.open(f.sealed)
	}
	d.drop()
	f, err := d.take()
	if f != nil {
		d.current, err = f, f.err
	}
	switch {
	case err == nil && f == nil:
		d.err = io.EOF
	case store.Is(err, store.KindNotFound), store.Is(err, store.KindConflict):
		d.err = errors.Join(errCollected, err)
	case err != nil:
		d.err = err
	case f.sealed != nil:
		return d.open(f.sealed)
	default:
		return f.parts, nil
	}
	return nil, d.err
}

// open returns the next few chunks of a sealed piece: so few that they are still
// in the processor's cache when they are sent.
func (d *download) open(o *frame.Opener) ([][]byte, error) {
	if d.opened == nil {
		d.opened = d.src.g.store.Buffer(int(min(d.src.obj.Size, sendStep)) + frame.Overhead)
	}
	if d.one[0], d.err = o.Next(d.opened); d.err != nil {
		return nil, d.err
	}
	return d.one[:], nil
}

// take returns the next piece when it is there, nil behind the last.
func (d *download) take() (*fetched, error) {
	if d.ahead == nil {
		p, ok, err := d.src.next(d.ctx, d.pieceSize())
		if !ok || err != nil {
			return nil, err
		}
		f := d.begin(p)
		d.get(f, p)
		return f, nil
	}
	f, ok := <-d.ahead
	if !ok {
		return nil, d.ctx.Err()
	}
	<-f.ready
	return f, nil
}

// run fetches pieces in order until the last, an error, or close.
func (d *download) run() {
	defer d.running.Done()
	defer close(d.ahead)
	for {
		p, ok, err := d.src.next(d.ctx, d.pieceSize())
		if !ok && err == nil {
			return
		}
		var f *fetched
		if err != nil {
			f = &fetched{g: d.src.g, err: err, ready: make(chan struct{})}
		} else {
			f = d.begin(p)
		}
		last := f.err != nil
		if last {
			close(f.ready)
		} else {
			d.running.Add(1)
			go func() {
				defer d.running.Done()
				defer close(f.ready)
				d.get(f, p)
			}()
		}
		select {
		case d.ahead <- f:
		case <-d.ctx.Done():
			<-f.ready
			f.release()
			return
		}
		if last {
			return
		}
	}
}

// begin takes the memory for a piece.
func (d *download) begin(p machine.Piece) *fetched {
	f := &fetched{g: d.src.g, ready: make(chan struct{})}
	if p.Data != nil {
		return f
	}
	charge := p.Len
	if p.Frame.Codec != frame.Raw {
		charge = p.Stored() + int(p.Frame.Size)
	}
	if f.err = f.g.downloads.take(d.ctx, charge); f.err == nil {
		f.charge = charge
	}
	return f
}

// get fetches a piece whose memory was taken: all of a blob that is compressed,
// the chunks that it touches of one that is sealed.
func (d *download) get(f *fetched, p machine.Piece) {
	key := d.src.opener
	switch {
	case f.err != nil:
	case p.Frame.Codec != frame.Raw:
		var run []byte
		if run, f.err = f.g.getRun(d.ctx, key, &p); f.err == nil {
			f.parts = [][]byte{run[p.Off : p.Off+p.Len]}
			f.bytes = store.NewBytes(f.parts, func() { f.g.store.FreeBuffer(run) })
		}
	case key != nil:
		p.Ref = p.Ref.Unsummed()
		from, n := frame.Span(p.Stored(), p.Off, p.Len)
		if f.bytes, f.err = f.g.getStored(d.ctx, &p, from, n); f.err == nil {
			f.sealed = key.Open(p.Frame, p.Place, p.Stored(), f.bytes.Parts(), p.Off, p.Len)
		}
	default:
		if f.bytes, f.err = f.g.getStored(d.ctx, &p, p.Off, p.Len); f.err == nil {
			f.parts = f.bytes.Parts()
		}
	}
}

func (d *download) pieceSize() int {
	if d.src.g.downloads.crowded() {
		return crowdedPiece
	}
	return frame.Max
}

func (d *download) drop() {
	if d.current != nil {
		d.current.release()
		d.current = nil
	}
}

// close ends fetching and gives all memory back.
func (d *download) close() {
	d.cancel()
	d.drop()
	if d.ahead != nil {
		for f := range d.ahead {
			<-f.ready
			f.release()
		}
	}
	d.running.Wait()
	if d.opened != nil {
		d.src.g.store.FreeBuffer(d.opened)
		d.opened = nil
	}
}

// reader returns the rest of the download as a stream.
func (d *download) reader() io.Reader { return &downloadReader{d: d} }

type downloadReader struct {
	d    *download
	now  []byte
	rest [][]byte
}

func (r *downloadReader) Read(p []byte) (int, error) {
	for len(r.now) == 0 {
		if len(r.rest) > 0 {
			r.now, r.rest = r.rest[0], r.rest[1:]
			continue
		}
		var err error
		if r.rest, err = r.d.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.now)
	r.now = r.now[n:]
	return n, nil
}
