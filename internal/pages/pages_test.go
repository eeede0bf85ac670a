package pages

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/xgcm"
)

func TestSizes(t *testing.T) {
	for _, n := range []int{0, 1, 100, Size - 1, Size, Size + 1, 2 * Size, 4<<20 - 1, 4 << 20} {
		got, ok := Plain(Sealed(n))
		require.True(t, ok)
		require.Equal(t, n, got)
	}
	for _, sealed := range []int{1, Overhead, Sealed(Size) + 1, Sealed(Size) + Overhead} {
		_, ok := Plain(sealed)
		require.False(t, ok, "%d", sealed)
	}
}

// cut returns b in parts, some of them empty.
func cut(b []byte, size int) (parts [][]byte) {
	for len(b) > 0 {
		n := min(size, len(b))
		parts = append(parts, b[:n], nil)
		b = b[n:]
	}
	return parts
}

func TestRanges(t *testing.T) {
	k := xgcm.New([xgcm.KeySize]byte{1})
	plain := make([]byte, 4*Size+100)
	rand.NewChaCha8([32]byte{}).Read(plain)
	sealed := make([]byte, Sealed(len(plain)))
	NewSealer(k).Seal(sealed, plain, 0, 50)
	for _, part := range []int{100, 5000, Size, Size + Overhead, len(sealed)} {
		for _, r := range [][2]int{{0, 5}, {0, 1}, {1, 3}, {4, 5}, {3, 5}} {
			from, to := r[0]*Size, min(r[1]*Size, len(plain))
			got := make([]byte, to-from)
			parts := cut(sealed[Sealed(from):Sealed(to)], part)
			require.True(t, Open(k, got, parts, r[0], uint64(50+r[0])))
			require.True(t, bytes.Equal(plain[from:to], got))
			require.Len(t, parts[0], min(part, Sealed(to)-Sealed(from)), "the parts are the caller's")
		}
	}
}

func TestWhatIsNoticed(t *testing.T) {
	k := xgcm.New([xgcm.KeySize]byte{1})
	plain := bytes.Repeat([]byte("0123456789abcdef"), 2*Size/16)
	sealed := make([]byte, Sealed(len(plain)))
	NewSealer(k).Seal(sealed, plain, 0, 0)
	page := Size + Overhead
	got := make([]byte, Size)
	require.True(t, Open(k, got, [][]byte{sealed[page:]}, 1, 1))
	require.False(t, Open(k, got, [][]byte{sealed[page:]}, 0, 1), "another place in the blob")
	require.False(t, Open(k, got, [][]byte{sealed[page:]}, 1, 0), "for another place")
	require.False(t, Open(xgcm.New([xgcm.KeySize]byte{2}), got, [][]byte{sealed[page:]}, 1, 1), "another key")
	for _, at := range []int{0, Size - 1, Size, Size + xgcm.Overhead, page - 1} {
		bad := bytes.Clone(sealed[page:])
		bad[at] ^= 1
		require.False(t, Open(k, got, [][]byte{bad}, 1, 1), "byte %d", at)
	}
}

// The same pages in another blob, and equal pages in one, are sealed with other nonces.
func TestNoncesDoNotRepeat(t *testing.T) {
	k, plain := xgcm.New([xgcm.KeySize]byte{1}), make([]byte, 2*Size)
	seen := map[string]bool{}
	for range 3 {
		sealed, blob := make([]byte, Sealed(len(plain))), NewSealer(k)
		blob.Seal(sealed, plain[:Size], 0, 5)
		blob.Seal(sealed[Size+Overhead:], plain[Size:], 1, 5)
		for i := range 2 {
			b := string(sealed[i*(Size+Overhead):][:32])
			require.False(t, seen[b])
			seen[b] = true
		}
	}
}
