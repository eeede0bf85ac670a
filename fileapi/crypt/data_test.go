package crypt

import (
	"bytes"
	"context"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/pages"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

func noise(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(n)}).Read(b)
	return b
}

func sealed(key byte) *Data {
	return &Data{memstore.New(), xgcm.New([xgcm.KeySize]byte{key})}
}

// counting counts the bytes that are read.
type counting struct {
	store.Blobs
	n int
}

func (c *counting) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	c.n += n
	return c.Blobs.Get(ctx, ref, off, n)
}

func TestRangesOfBlobs(t *testing.T) {
	arena.CheckLeaks(t)
	plain := noise(3*pages.Size + 77)
	for _, d := range []*Data{sealed(1), {Blobs: memstore.New()}} {
		p, err := d.Put(ctx, store.Owner{NS: store.MakeNS(store.KindFile, 1)}, store.ClassStandard, bytes.Clone(plain))
		require.NoError(t, err)
		require.Equal(t, len(plain), d.Len(p.Ref))
		for _, r := range [][2]int{{0, len(plain)}, {0, 1}, {pages.Size - 1, 2}, {pages.Size, pages.Size}, {3 * pages.Size, 77}, {len(plain) - 1, 1}} {
			c := &counting{Blobs: d.Blobs}
			b, err := (&Data{c, d.Key}).Get(ctx, p.Ref, r[0], r[1])
			require.NoError(t, err)
			require.Equal(t, plain[r[0]:][:r[1]], bytes.Join(b.Parts(), nil))
			b.Release()
			require.LessOrEqual(t, c.n, r[1]+2*(pages.Size+pages.Overhead), "a small read opens few pages")
		}
	}
}

func TestBlobsThatDoNotOpen(t *testing.T) {
	arena.CheckLeaks(t)
	d, plain := sealed(1), noise(pages.Size+10)
	put := func(d *Data, b []byte) store.Ref {
		p, err := d.Put(ctx, store.Owner{NS: store.MakeNS(store.KindFile, 1)}, store.ClassStandard, b)
		require.NoError(t, err)
		return p.Ref
	}
	fails := func(d *Data, ref store.Ref, off, n int) {
		_, err := d.Get(ctx, ref, off, n)
		require.Equal(t, ReasonSealed, store.ReasonOf(err), "%v", err)
		require.True(t, store.Is(err, store.KindCorrupt))
	}
	ref := put(d, plain)
	fails(d, ref, 0, len(plain)+1)
	fails(&Data{d.Blobs, sealed(2).Key}, ref, 0, 10)
	bare := &Data{Blobs: d.Blobs}
	fails(d, put(bare, noise(len(plain))), 0, 10)
	fails(d, put(bare, noise(5)), 0, 1)
}

func TestSmallWrites(t *testing.T) {
	d := sealed(1)
	var plain, row []byte
	for _, n := range []int{1, 100, 5, 3000, 1} {
		b := noise(n)
		s := d.SealSmall(b)
		require.Len(t, s, d.SmallSize(n))
		require.NotEqual(t, s, d.SealSmall(b), "the same bytes are sealed differently")
		plain, row = append(plain, b...), append(row, s...)
	}
	for _, at := range []int{0, 1, 50, 101, 106, 3106} {
		for _, n := range []int{1, 7, len(plain) - at} {
			n = min(n, len(plain)-at)
			p := make([]byte, n)
			require.NoError(t, d.OpenSmall(p, row, at))
			require.Equal(t, plain[at:][:n], p)
		}
	}
	for name, err := range map[string]error{
		"behind the end": d.OpenSmall(make([]byte, 2), row, len(plain)-1),
		"cut off":        d.OpenSmall(make([]byte, len(plain)), row[:len(row)-1], 0),
		"not sealed":     d.OpenSmall(make([]byte, 10), noise(100), 0),
		"another key":    sealed(2).OpenSmall(make([]byte, 1), row, 0),
	} {
		require.Equal(t, ReasonSealed, store.ReasonOf(err), "%s: %v", name, err)
	}
	for i := range row[:d.SmallSize(1)] {
		bad := bytes.Clone(row)
		bad[i] ^= 1
		require.Error(t, d.OpenSmall(make([]byte, len(plain)), bad, 0), "byte %d", i)
	}
}
