package parquet

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/format"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// readBody reads a page's body into buf, or a larger one. All but its first
// verbatim bytes are compressed.
func (c *column) readBody(buf []byte, h *format.PageHeader, verbatim int) (_ []byte, err error) {
	stored, size := int(h.CompressedPageSize), int(h.UncompressedPageSize)
	if c.codec == format.Uncompressed {
		verbatim = size
	}
	if verbatim > stored {
		return nil, errPage
	}
	if buf, err = c.resize(buf, size); err != nil {
		return nil, err
	}
	if c.compressed, err = c.resize(c.compressed, stored-verbatim); err != nil {
		return nil, err
	}
	for _, part := range [][]byte{buf[:verbatim], c.compressed} {
		if _, err := io.ReadFull(c.in, part); err != nil {
			return nil, cutShort(err)
		}
	}
	if verbatim < size {
		if err := inflate(c.codec, buf[verbatim:size:size], c.compressed); err != nil {
			return nil, err
		}
	}
	return buf, c.Inflated(size)
}

// inflate fills dst, and takes no memory for more than that.
func inflate(codec format.CompressionCodec, dst, src []byte) error {
	var n int
	var err error
	switch codec {
	case format.Snappy:
		if n, err = snappy.DecodedLen(src); err == nil && n == len(dst) {
			_, err = snappy.Decode(dst, src)
		}
	case format.Gzip:
		var z *gzip.Reader
		if z, err = gzip.NewReader(bytes.NewReader(src)); err == nil {
			n, err = io.ReadFull(z, dst)
		}
	case format.Zstd:
		var out []byte
		out, err = zstdDecoder().DecodeAll(src, dst[:0])
		n = copy(dst, out)
	default:
		return s3err.Errorf(s3err.ParquetUnsupportedCompressionCodec,
			"A column is compressed with %s. Select reads SNAPPY, GZIP and ZSTD.", codec)
	}
	if err != nil || n != len(dst) {
		return errPage
	}
	return nil
}

var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	d, _ := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxMemory(MaxMemory)) // the options are valid
	return d
})
