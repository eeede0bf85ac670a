package wal

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// sealedRecord returns what the holders get of a record.
func sealedRecord(cfg *Config, s *sealer, lsn machine.LSN, r *Record) store.Record {
	defer r.ReleaseAll()
	r.LSN = lsn
	c := s.cover(r)
	defer c.Release()
	a, b := c.stored(), c.stored()
	if len(a.Body) > 0 && &a.Body[0] != &b.Body[0] {
		panic("sealed twice")
	}
	return store.Record{LSN: a.LSN, CRC: a.CRC, Head: bytes.Clone(a.Head), Body: bytes.Clone(a.Body)}
}

func text(n int) *Record {
	p := arena.Get(n)
	copy(p, bytes.Repeat([]byte("plain"), n/5+1))
	return Bytes(4096, p, nil, nil)
}

func TestSealedRecords(t *testing.T) {
	arena.CheckLeaks(t)
	cfg := &Config{Branch: 3, Key: xgcm.New([32]byte{1})}
	s := cfg.newSealer()
	decodes := func(cfg *Config, r store.Record) bool {
		x, err := cfg.decodeRecord(&r, nil)
		if err != nil {
			require.True(t, store.Is(err, store.KindCorrupt) || store.Is(err, store.KindUnknownFormat), "%v", err)
			return false
		}
		x.ReleaseAll()
		return true
	}
	for _, make := range []func() *Record{func() *Record { return text(5000) }, func() *Record { return Zeroes(8192, 1<<30, nil) }} {
		sealed := sealedRecord(cfg, s, 7, make())
		require.Equal(t, store.RecordSum(sealed.Head, sealed.Body), sealed.CRC)
		require.NotContains(t, string(sealed.Body), "plain")
		require.NoError(t, store.Segment{Start: 1}.Check([]store.Record{sealed}))
		want := make()
		got, err := cfg.decodeRecord(&sealed, nil)
		require.NoError(t, err)
		require.Equal(t, []any{want.Off, want.Len, want.Data}, []any{got.Off, got.Len, got.Data})
		got.ReleaseAll()

		for i := range sealed.Head {
			bad := sealed
			bad.Head = bytes.Clone(sealed.Head)
			bad.Head[i] ^= 1
			require.False(t, decodes(cfg, bad), "byte %d of the head", i)
		}
		if len(sealed.Body) > 0 {
			bad := sealed
			bad.Body = bytes.Clone(sealed.Body)
			bad.Body[9] ^= 1
			require.False(t, decodes(cfg, bad))
		}
		moved := sealed
		moved.LSN++
		require.False(t, decodes(cfg, moved), "at another LSN")
		require.False(t, decodes(&Config{Branch: 4, Key: cfg.Key}, sealed), "of another volume")
		require.False(t, decodes(&Config{Branch: 3, Key: xgcm.New([32]byte{2})}, sealed), "with another key")
		require.False(t, decodes(&Config{Branch: 3}, sealed), "without a key")
		require.False(t, decodes(cfg, want.stored()), "one that is not encrypted")
		want.ReleaseAll()
	}
}

// The next owner may give an LSN again: its nonces are others all the same.
func TestOwnersShareNoNonce(t *testing.T) {
	arena.CheckLeaks(t)
	cfg := &Config{Branch: 3, Key: xgcm.New([32]byte{1})}
	first := sealedRecord(cfg, cfg.newSealer(), 7, text(64))
	second := sealedRecord(cfg, cfg.newSealer(), 7, text(64))
	require.NotEqual(t, first.Body, second.Body)
	require.NotEqual(t, first.Head[headSize:headSize+drawn], second.Head[headSize:headSize+drawn])
}
