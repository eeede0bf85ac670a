package widegcm

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func standard(key [32]byte) cipher.AEAD {
	block, _ := aes.NewCipher(key[:])
	aead, _ := cipher.NewGCM(block)
	return aead
}

func TestItIsTheStandardLibrarysGCM(t *testing.T) {
	source := rand.NewChaCha8([32]byte{})
	r := rand.New(source)
	random := func(n int) []byte {
		b := make([]byte, n+r.IntN(32))
		source.Read(b)
		return b[len(b)-n:] // at any alignment
	}
	for i := range 3000 {
		size := 256 * r.IntN(20)
		switch i % 100 {
		case 0:
			size = 64 << 10
		case 1:
			size = 1<<20 + 256 // the counter carries into its third byte
		case 2, 3:
			size += r.IntN(256)
		}
		key, nonce, plain, bound := [32]byte(random(32)), random(12), random(size), random(r.IntN(50))
		aead, want := New(key), standard(key).Seal([]byte("head"), nonce, plain, bound)
		require.True(t, bytes.Equal(want, aead.Seal([]byte("head"), nonce, plain, bound)), "%d bytes", size)
		want = want[len("head"):]
		got, err := aead.Open([]byte("head"), nonce, want, bound)
		require.NoError(t, err)
		require.True(t, bytes.Equal(append([]byte("head"), plain...), got))

		place := append(append(random(0), plain...), "sixteen for tag.and a guard"...)
		require.True(t, bytes.Equal(want, aead.Seal(place[:0], nonce, place[:size], bound)), "in place")
		got, err = aead.Open(place[:0], nonce, place[:size+16], bound)
		require.NoError(t, err)
		require.True(t, bytes.Equal(plain, got), "in place")
		require.Equal(t, "and a guard", string(place[size+16:]))
	}
}

func TestEveryChangedBitIsRefusedAndNothingIsLeft(t *testing.T) {
	aead, nonce, bound := New([32]byte{1}), make([]byte, 12), []byte("seventeen bytes..")
	sealed := aead.Seal(nil, nonce, bytes.Repeat([]byte{7}, 512), bound)
	out := make([]byte, 512)
	for _, b := range [][]byte{sealed, nonce, bound} {
		for bit := range 8 * len(b) {
			b[bit/8] ^= 1 << (bit % 8)
			_, err := aead.Open(out[:0], nonce, sealed, bound)
			require.Error(t, err)
			require.Equal(t, len(out), bytes.Count(out, []byte{0}))
			b[bit/8] ^= 1 << (bit % 8)
		}
	}
}

func BenchmarkOpen(b *testing.B) {
	for name, aead := range map[string]cipher.AEAD{"standard": standard([32]byte{}), "wide": New([32]byte{})} {
		b.Run(name, func(b *testing.B) {
			nonce, out := make([]byte, 12), make([]byte, 64<<10)
			sealed := aead.Seal(nil, nonce, out, nil)
			b.SetBytes(int64(len(out)))
			for b.Loop() {
				if _, err := aead.Open(out[:0], nonce, sealed, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
