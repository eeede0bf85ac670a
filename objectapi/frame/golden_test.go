package frame

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Stored format 1 was first written by an AES-GCM kernel in assembly, which handled chunks that
// are a multiple of 256 bytes long. The digests are of that kernel's output.
func TestLargePayloadsKeepTheirStoredBytes(t *testing.T) {
	for size, want := range map[int]string{
		Chunk:         "62fe45fb650fcfa9f5f1ee75a1d8c04f79c85d55d01c001cb5ca8cad8358e7e1",
		Chunk + 256:   "f0562345c2e36a701025d9058bd241a919641da90528f2d3548c5d00e681fb44",
		3*Chunk + 100: "bfc7b11b8c0a6de5aa5adb8390af034ca6a85a03d19cfb2cf5e3325490dcedce",
	} {
		payload, f := make([]byte, size), Frame{Size: uint32(size), Salt: [12]byte{9}}
		for i := range payload {
			payload[i] = byte(i % 251)
		}
		// Seal draws a random salt, so the chunks are encrypted here.
		var stored []byte
		c, parts := key.chunks(f, here), slices.Collect(slices.Chunk(payload, Chunk))
		for i, part := range parts {
			stored = c.aead.Seal(stored, c.nonceOf(i, i == len(parts)-1), part, c.bound[:])
		}
		sum := sha256.Sum256(stored)
		require.Equal(t, want, hex.EncodeToString(sum[:]), "%d bytes", size)

		got, err := read(key, f, here, stored, 0, size, len(stored))
		require.NoError(t, err)
		require.Equal(t, payload, got)
	}
}
