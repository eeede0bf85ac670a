package workload

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/chaos/history"
)

// stampSize is the length of the value at the beginning of its bytes.
const stampSize = 8

// sizer gives the length in bytes of a value that was written.
type sizer interface{ size(history.Value) int }

// content returns the bytes that a value stands for.
func content(d sizer, v history.Value) []byte {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], uint64(v))
	b := make([]byte, d.size(v))
	_, _ = rand.NewChaCha8(seed).Read(b) // never fails
	copy(b, seed[:stampSize])
	return b
}

// identify returns the value whose bytes these are, all of them, or else Garbled.
func identify(d sizer, b []byte) history.Value {
	if len(b) >= stampSize {
		if v := history.Value(binary.BigEndian.Uint64(b)); v > history.Absent && bytes.Equal(b, content(d, v)) {
			return v
		}
	}
	return history.Garbled
}

// mixedSizes are mostly small, for metadata, and now and then large, for the erasure code.
type mixedSizes struct{}

func (mixedSizes) size(v history.Value) int {
	most := 16 << 10
	if v%8 == 0 {
		most = 384 << 10
	}
	return stampSize + rand.New(rand.NewPCG(uint64(v), 0)).IntN(most)
}
