package frame

import (
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

const (
	// Max is the most plain bytes of one blob.
	Max = 8 << 20
	// Chunk is how many bytes are sealed at a time.
	Chunk = 64 << 10
	// Overhead is how many bytes a chunk grows by.
	Overhead = xgcm.Overhead

	sealedChunk = Chunk + Overhead
)

// Compile-time check: a full run fits one blob when it is sealed.
var _ [store.MaxBlob - Max/Chunk*sealedChunk]struct{}

// Codec says how a run became its payload. Numbers are stored.
type Codec uint8

// The codecs.
const (
	Raw  Codec = 0
	Zstd Codec = 1 // one frame of RFC 8878
)

// Frame is what a row keeps of a run beside where it is.
type Frame struct {
	Size  uint32 // of the run, in plain bytes
	Codec Codec
	Salt  [xgcm.NonceSize / 2]byte // zero unless it is sealed
}

// Place is where a run belongs. It follows from the rows' order, and is not stored.
type Place struct {
	Part   int   // the number it was uploaded under; 1 for a body that is no part
	Offset int64 // of the run in that part
	Last   bool  // the part ends with it
}

// SealedLen returns the length of a payload of n bytes when it is sealed.
func SealedLen(n int) int { return n + (n+Chunk-1)/Chunk*Overhead }

// Span returns the chunks that hold the bytes [off, off+n) of a payload, as a range of the
// stored bytes that it has when sealed.
func Span(stored, off, n int) (from, length int) {
	from = min(off/Chunk*sealedChunk, stored)
	return from, min((off+n+Chunk-1)/Chunk*sealedChunk, stored) - from
}

func damaged(what string) error {
	return store.Errorf(store.KindCorrupt, "open object data", "%s", what)
}
