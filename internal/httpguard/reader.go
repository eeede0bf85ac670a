package httpguard

import (
	"io"
	"slices"
	"sync"
)

// readSize is how much is read at a time while a block is not whole.
const readSize = 4 << 10

// notHTTP is neither a request, nor the line of a chunk, nor a trailer.
const notHTTP = "!\r\n\r\n"

var buffers = sync.Pool{New: func() any { return new([readSize]byte) }}

// reader gives what a connection has sent, as far as the framing lets it through.
type reader struct {
	src io.Reader
	framing

	// ready goes out next, and held has not been judged. While there is neither, no buffer is
	// kept: that is how an idle connection waits.
	ready, held []byte
	buffer      *[readSize]byte
	end         error // if not nil, nothing comes behind ready but this
}

func (r *reader) Read(p []byte) (int, error) {
	for len(r.ready) == 0 {
		switch {
		case r.end != nil:
			return 0, r.end
		case len(p) == 0:
			return 0, nil
		case r.pass > 0 && len(r.held) == 0:
			n, err := r.receive(p[:min(int64(len(p)), r.pass)])
			r.pass -= int64(n)
			return n, err
		case r.judge():
		default:
			if err := r.fill(p); err != nil {
				return 0, err
			}
		}
	}
	n := copy(p, r.ready)
	r.ready = r.ready[n:]
	r.release()
	return n, nil
}

// receive reads src. Between requests net/http interrupts reads with deadlines, and goes on. It
// would also go on when it has given up waiting for a body, and take the rest for a request.
func (r *reader) receive(p []byte) (int, error) {
	n, err := r.src.Read(p)
	if n > 0 {
		return n, nil // a connection repeats its error
	}
	if r.pass > 0 || r.phase != inHead {
		r.end = err
	}
	return 0, err
}

// judge takes the next piece out of held, and reports whether there was one.
func (r *reader) judge() bool {
	if r.pass > 0 {
		n := min(int64(len(r.held)), r.pass)
		r.ready, r.held, r.pass = r.held[:n], r.held[n:], r.pass-n
		return true
	}
	block, n, err := r.next(r.held)
	if err != nil {
		r.ready, r.held, r.end = []byte(notHTTP), nil, io.EOF
		return true
	}
	r.ready, r.held = block, r.held[n:]
	return n > 0
}

// fill adds to held. It waits for the first bytes with the caller's buffer.
func (r *reader) fill(scratch []byte) (err error) {
	var n int
	if r.release(); r.buffer == nil {
		if n, err = r.receive(scratch[:min(len(scratch), readSize)]); n > 0 {
			r.buffer = buffers.Get().(*[readSize]byte)
			r.held = append(r.buffer[:0], scratch[:n]...)
		}
	} else {
		r.held = slices.Grow(r.held, readSize/4)
		n, err = r.receive(r.held[len(r.held):cap(r.held)])
		r.held = r.held[:len(r.held)+n]
	}
	return err
}

func (r *reader) release() {
	if r.buffer != nil && len(r.ready) == 0 && len(r.held) == 0 {
		buffers.Put(r.buffer)
		r.ready, r.held, r.buffer = nil, nil, nil
	}
}
