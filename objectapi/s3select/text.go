package s3select

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"
	"math"

	"github.com/klauspost/compress/gzip"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const (
	// The object is read in blocks that grow, so that a small LIMIT reads little.
	firstBlock, lastBlock = 64 << 10, 4 << 20
	// Compressed text may be maxInflation times its size, plus freeInflation bytes.
	maxInflation, freeInflation = 2000, 64 << 20
	// unbounded is the last byte of a range that has no end.
	unbounded = math.MaxInt64
)

var (
	byteOrderMark = []byte("\xef\xbb\xbf")
	errEncoding   = s3err.Errorf(s3err.InvalidTextEncoding, "The object is not text in UTF-8. If it is compressed, set CompressionType.")
)

// blocks reads the object from front to back.
type blocks struct {
	*run
	off  int64 // behind block
	last int64 // of the scan range; behind it, only a record is to be finished
	buf  []byte
	rest []byte // of buf
	err  error  // of the object, as opposed to its compression
}

func (b *blocks) Read(p []byte) (int, error) {
	if len(b.rest) == 0 {
		if b.off >= b.size {
			return 0, io.EOF
		}
		n := min(max(4*int64(len(b.buf)), firstBlock), lastBlock, max(b.last-b.off, firstBlock), b.size-b.off)
		if n > int64(cap(b.buf)) {
			b.buf = make([]byte, n)
		}
		b.buf = b.buf[:n]
		if _, b.err = b.ReadAt(b.buf, b.off); b.err != nil {
			return 0, b.err
		}
		b.rest, b.off = b.buf, b.off+n
	}
	n := copy(p, b.rest)
	b.rest = b.rest[n:]
	return n, nil
}

// inflated reads the text that blocks hold, and counts it as processed.
type inflated struct {
	*blocks
	text io.Reader
}

func (t inflated) Read(p []byte) (int, error) {
	n, err := t.text.Read(p)
	if err != nil && err != io.EOF {
		return 0, t.blame(err)
	}
	if t.stream.processed > freeInflation+maxInflation*t.stream.scanned {
		return 0, s3err.Errorf(s3err.InvalidCompressionFormat, "The object inflates to more than %d times its size.", maxInflation)
	}
	if err := t.processed(n); err != nil {
		return 0, err
	}
	return n, err
}

// blame returns what an error of decompression comes from.
func (b *blocks) blame(err error) error {
	switch {
	case b.err != nil:
		return b.err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return s3err.Errorf(s3err.TruncatedInput, "The object ends in the middle of its %s stream.", b.Input.CompressionType)
	}
	return s3err.Errorf(s3err.InvalidCompressionFormat, "The object is not valid %s. Check CompressionType.", b.Input.CompressionType)
}

// text is the object as text, after decompression.
type text struct {
	*bufio.Reader
	source inflated
	off    int64 // of the next byte
	last   int64 // at which a record may begin
}

func (r *run) openText(last int64) (*text, error) {
	b := &blocks{run: r, last: last}
	source := inflated{b, b}
	switch {
	case r.size == 0:
	case r.Input.CompressionType == "BZIP2":
		source.text = bzip2.NewReader(b)
	case r.Input.CompressionType == "GZIP":
		var err error
		if source.text, err = gzip.NewReader(b); err != nil {
			return nil, b.blame(err)
		}
	}
	return &text{Reader: bufio.NewReaderSize(source, firstBlock), source: source, last: last}, nil
}

// skipMark passes a byte order mark at the beginning of the text.
func (t *text) skipMark() error {
	b, err := t.Peek(len(byteOrderMark))
	if bytes.Equal(b, byteOrderMark) {
		_, _ = t.Discard(len(b))
		t.off += int64(len(b))
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// seek moves to the first record that begins at first or later, unless the text
// is there already. It must not be compressed.
func (t *text) seek(first int64, delimiter string) error {
	if first <= t.off {
		return nil
	}
	t.off = max(first-int64(len(delimiter)), 0)
	t.source.off, t.source.rest = t.off, nil
	t.Reset(t.source)
	_, err := t.line(nil, delimiter)
	return err
}

// line appends the text up to and with the next delimiter to b, or up to its end.
// It returns io.EOF if there is none.
func (t *text) line(b []byte, delimiter string) ([]byte, error) {
	for start := len(b); ; {
		part, err := t.ReadSlice(delimiter[len(delimiter)-1])
		t.off += int64(len(part))
		b = append(b, part...)
		switch {
		case len(b) > value.MaxRecord+len(delimiter):
			return nil, value.ErrTooLarge
		case err == nil && bytes.HasSuffix(b[start:], []byte(delimiter)), err == io.EOF && len(b) > start:
			return b, nil
		case err != nil && err != bufio.ErrBufferFull:
			return nil, err
		}
	}
}
