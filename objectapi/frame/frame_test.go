package frame

import (
	"bytes"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

var (
	key  = NewKey([32]byte{1})
	here = Place{Part: 3, Offset: Max, Last: true}
)

func random(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func sealed(run []byte) ([]byte, Frame) {
	f := Frame{Size: uint32(len(run))}
	return key.Seal(nil, run, &f, here), f
}

// read opens a range from its span alone, cut into parts of the given size.
func read(k *Key, f Frame, at Place, stored []byte, off, n, cut int) (out []byte, err error) {
	from, length := Span(len(stored), off, n)
	o := k.Open(f, at, len(stored), slices.Collect(slices.Chunk(stored[from:from+length], cut)), off, n)
	for buf := make([]byte, 2*Chunk+Overhead); o.Left() > 0; {
		b, err := o.Next(buf)
		if err != nil {
			return out, err
		}
		out = append(out, b...)
	}
	return out, nil
}

func TestEveryRangeOpensFromItsOwnChunks(t *testing.T) {
	for _, size := range []int{1, Chunk - 1, Chunk, Chunk + 1, 3 * Chunk, 3*Chunk + 17} {
		run := random(size)
		stored, f := sealed(run)
		require.Len(t, stored, SealedLen(size))
		require.Equal(t, size, PayloadLen(len(stored)))
		before := bytes.Clone(stored)
		edges := []int{0, 1, Chunk - 1, Chunk, Chunk + 1, 2 * Chunk, size - 1, size}
		for _, off := range edges {
			for _, end := range edges {
				if off >= end || end > size {
					continue
				}
				_, length := Span(len(stored), off, end-off)
				require.LessOrEqual(t, length, ((end-1)/Chunk-off/Chunk+1)*sealedChunk)
				for _, cut := range []int{5000, sealedChunk, len(stored)} {
					got, err := read(key, f, here, stored, off, end-off, cut)
					require.NoError(t, err)
					require.True(t, bytes.Equal(run[off:end], got), "%d: [%d, %d) cut at %d", size, off, end, cut)
				}
			}
		}
		require.True(t, bytes.Equal(before, stored), "opening wrote to what the store lent")
	}
}

func TestNothingOpensThatWasChangedOrMoved(t *testing.T) {
	type blob struct {
		k      *Key
		f      Frame
		at     Place
		stored []byte
		n      int
	}
	run := random(3 * Chunk)
	again, _ := sealed(run)
	for name, change := range map[string]func(*blob){
		"a bit of data":  func(b *blob) { b.stored[Chunk+100] ^= 1 },
		"a bit of a tag": func(b *blob) { b.stored[len(b.stored)-1] ^= 1 },
		"chunks swapped": func(b *blob) {
			b.stored = slices.Concat(b.stored[sealedChunk:2*sealedChunk], b.stored[:sealedChunk], b.stored[2*sealedChunk:])
		},
		"the end cut off":           func(b *blob) { b.stored = b.stored[:2*sealedChunk] },
		"and less read":             func(b *blob) { b.stored, b.n = b.stored[:2*sealedChunk], 2*Chunk },
		"a chunk repeated":          func(b *blob) { b.stored = append(b.stored, b.stored[:sealedChunk]...) },
		"an earlier upload's chunk": func(b *blob) { copy(b.stored, again[:sealedChunk]) },
		"another version":           func(b *blob) { b.k = NewKey([32]byte{2}) },
		"another part":              func(b *blob) { b.at.Part++ },
		"another offset":            func(b *blob) { b.at.Offset = 0 },
		"not the last":              func(b *blob) { b.at.Last = false },
		"another size":              func(b *blob) { b.f.Size-- },
		"another codec":             func(b *blob) { b.f.Codec = Zstd },
	} {
		b := blob{k: key, at: here, n: len(run)}
		b.stored, b.f = sealed(run)
		change(&b)
		got, err := read(b.k, b.f, b.at, b.stored, 0, b.n, len(b.stored))
		require.True(t, store.Is(err, store.KindCorrupt), "%s: %v", name, err)
		require.True(t, bytes.HasPrefix(run, got), name)
	}
}

func TestSealingAgainUsesOtherNonces(t *testing.T) {
	zeros := make([]byte, 2*Chunk)
	a, _ := sealed(zeros)
	b, _ := sealed(zeros)
	streams := map[string]bool{}
	for _, s := range [][]byte{a, a[sealedChunk:], b, b[sealedChunk:]} {
		streams[string(s[:32])] = true
	}
	require.Len(t, streams, 4)
}

// The vector was computed from the package's comment with another implementation of AES.
func TestTheFormatStaysReadable(t *testing.T) {
	stored, err := hex.DecodeString("0fd7f212b0153120c8a6ee022afb963b1d3bb4557c")
	require.NoError(t, err)
	got, err := read(key, Frame{Size: 5, Salt: [12]byte{9}}, here, stored, 0, 5, 100)
	require.NoError(t, err)
	require.Equal(t, "cairn", string(got))
}

func TestCompressionIsUsedWhereItSaves(t *testing.T) {
	text := bytes.Repeat([]byte("a line of a log\n"), 5000)
	buf := make([]byte, len(text))
	payload, codec := Compress(buf, text)
	require.Equal(t, Zstd, codec)
	require.Less(t, len(payload), 1000)
	run := make([]byte, len(text))
	require.NoError(t, Expand(run, payload))
	require.True(t, bytes.Equal(text, run))
	require.True(t, store.Is(Expand(make([]byte, 100), payload), store.KindCorrupt))
	require.True(t, store.Is(Expand(run, payload[:len(payload)-1]), store.KindCorrupt))

	_, codec = Compress(buf, random(len(buf)))
	require.Equal(t, Raw, codec)
}

func BenchmarkOpen(b *testing.B) {
	stored, f := sealed(random(Max))
	buf := make([]byte, 4*Chunk+Overhead)
	b.SetBytes(Max)
	for b.Loop() {
		for o := key.Open(f, here, len(stored), [][]byte{stored}, 0, Max); o.Left() > 0; {
			_, err := o.Next(buf)
			require.NoError(b, err)
		}
	}
}
