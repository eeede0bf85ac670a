package frame

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

const (
	// coders bounds how many runs are compressed, and how many are expanded, at a time.
	coders = 4
	// window is how far back a match may be. Each coder keeps twice that.
	window = 2 << 20
)

// Only wrong options make these fail. Neither starts a goroutine.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(coders), zstd.WithWindowSize(window))
		return e
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(coders), zstd.WithDecoderMaxMemory(Max))
		return d
	})
)

// Compress returns the payload of a run and its codec: [Zstd], in buf, if that saves a
// sixteenth, else the run itself. buf is as long as the run.
func Compress(buf, run []byte) ([]byte, Codec) {
	if packed := encoder().EncodeAll(run, buf[:0]); len(packed) < len(run)-len(run)/16 {
		return packed, Zstd
	}
	return run, Raw
}

// Expand fills buf with the run of a payload of [Zstd], which must be just as long.
// Error: [store.KindCorrupt].
func Expand(buf, payload []byte) error {
	run, err := decoder().DecodeAll(payload, buf[:0])
	if err != nil || len(run) != len(buf) {
		return damaged("it does not decompress to the size in its metadata")
	}
	copy(buf, run) // nothing to do, unless the decoder wanted more room
	return nil
}
