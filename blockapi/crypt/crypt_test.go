package crypt

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var family = store.MakeNS(store.KindBlock, 7)

// scattered is a store that answers in parts of odd sizes.
type scattered struct {
	*memstore.Store
	part int
}

func (s scattered) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	b, err := s.Store.Get(ctx, ref, off, n)
	if err != nil {
		return nil, err
	}
	defer b.Release()
	all := bytes.Join(b.Parts(), nil)
	var parts [][]byte
	for len(all) > 0 {
		parts = append(parts, all[:min(s.part, len(all))])
		all = all[min(s.part, len(all)):]
	}
	return store.NewBytes(parts, nil), nil
}

func read(p Pages, blobs store.Blobs, ref store.Ref, r Run) ([]byte, error) {
	b, err := p.Get(context.Background(), blobs, ref, r)
	if err != nil {
		return nil, err
	}
	defer b.Release()
	return bytes.Join(b.Parts(), nil), nil
}

func TestPages(t *testing.T) {
	arena.CheckLeaks(t)
	ctx := t.Context()
	mem := memstore.New(new(machine.Machine))
	put := func(p Pages, plain []byte, runs []Run) store.Ref {
		placed, err := p.Put(ctx, mem, family, store.ClassStandard, plain, runs)
		require.NoError(t, err)
		return placed.Ref
	}
	const pages = 20
	plain := make([]byte, pages*machine.PageSize)
	rand.NewChaCha8([32]byte{}).Read(plain)
	runs := []Run{{At: 0, Pages: 12, Place: 1000}, {At: 12, Pages: 8, Place: 1 << 30}}
	none, one := Pages{}, Pages{xgcm.New([32]byte{1})}
	for name, p := range map[string]Pages{"plain": none, "sealed": one} {
		ref := put(p, plain, runs)
		require.Equal(t, p.Size(pages), int(ref.Len), name)
		for _, part := range []int{1000, machine.PageSize, sealedPage, 50_000, 1 << 20} {
			for _, r := range []Run{{0, 1, 1000}, {3, 9, 1003}, {19, 1, 1<<30 + 7}, {12, 8, 1 << 30}} {
				got, err := read(p, scattered{mem, part}, ref, r)
				require.NoError(t, err)
				require.True(t, bytes.Equal(plain[r.At*machine.PageSize:][:r.Pages*machine.PageSize], got))
			}
		}
	}
	ref := put(one, plain, runs)
	for name, x := range map[string]struct {
		p   Pages
		run Run
	}{
		"another place": {one, Run{0, 1, 1001}},
		"another key":   {Pages{xgcm.New([32]byte{2})}, Run{0, 1, 1000}},
		"without a key": {none, Run{0, 1, 1000}},
		"over two runs": {one, Run{11, 2, 1011}},
	} {
		_, err := read(x.p, mem, ref, x.run)
		require.True(t, store.Is(err, store.KindCorrupt), "%s: %v", name, err)
	}
	_, err := read(one, mem, put(none, plain, runs), Run{0, 1, 1000})
	require.True(t, store.Is(err, store.KindCorrupt), "a plain blob: %v", err)

	sealed := func(ref store.Ref) []byte {
		b, err := mem.Get(ctx, ref, 0, int(ref.Len))
		require.NoError(t, err)
		defer b.Release()
		return bytes.Join(b.Parts(), nil)
	}
	bad := sealed(ref) // two pages change places
	copy(bad[:sealedPage], sealed(ref)[sealedPage:])
	copy(bad[sealedPage:], sealed(ref)[:sealedPage])
	_, err = read(one, mem, put(none, bad, nil), Run{0, 1, 1000})
	require.True(t, store.Is(err, store.KindCorrupt), "%v", err)
	require.Less(t, one.Size(one.Most()), store.MaxBlob)
}

func TestDataKeyIsOfItsFamily(t *testing.T) {
	ctx := t.Context()
	keys := kms.New(memstore.New(), [32]byte{1})
	ids := [2]string{}
	for i, alias := range []string{"one", "two"} {
		k, err := keys.Create(ctx, kms.Spec{Alias: alias})
		require.NoError(t, err)
		ids[i] = k.ID
	}
	e, err := New(ctx, keys, family, ids[0])
	require.NoError(t, err)
	again, err := Rewrap(ctx, keys, family, &e, ids[1])
	require.NoError(t, err)
	require.Equal(t, ids[1], again.KeyID)

	sealed, plain := make([]byte, sealedPage), make([]byte, machine.PageSize)
	p, err := Open(ctx, keys, family, &e)
	require.NoError(t, err)
	p.seal(sealed, plain, []Run{{0, 1, 5}})
	_, err = keys.Disable(ctx, ids[0])
	require.NoError(t, err)
	p, err = Open(ctx, keys, family, &again)
	require.NoError(t, err)
	require.True(t, p.open(plain, [][]byte{sealed}, Run{0, 1, 5}), "it is the same data key")

	_, err = Open(ctx, keys, store.MakeNS(store.KindBlock, 8), &again)
	require.Equal(t, kms.ReasonSealed, store.ReasonOf(err))
	p, err = Open(ctx, keys, family, &machine.Encryption{})
	require.NoError(t, err)
	require.Nil(t, p.Key)
}

// BenchmarkPages seals and opens 1 MiB, and a page: what encryption adds to a flush and to
// reads.
func BenchmarkPages(b *testing.B) {
	p := Pages{xgcm.New([32]byte{1})}
	for _, pages := range []int{1, 64} {
		plain, sealed := make([]byte, pages*machine.PageSize), make([]byte, p.Size(pages))
		b.Run(fmt.Sprintf("seal %d", pages), func(b *testing.B) {
			b.SetBytes(int64(len(plain)))
			for b.Loop() {
				p.seal(sealed, plain, []Run{{0, pages, 5}})
			}
		})
		b.Run(fmt.Sprintf("open %d", pages), func(b *testing.B) {
			b.SetBytes(int64(len(plain)))
			for b.Loop() {
				if !p.open(plain, [][]byte{sealed}, Run{0, pages, 5}) {
					b.Fatal("it does not open")
				}
			}
		})
	}
}
