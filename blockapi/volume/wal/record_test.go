package wal

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// again encodes what decoding makes of a record.
func again(head, body []byte) ([]byte, error) {
	r, err := new(Config).decodeRecord(&store.Record{LSN: 7, Head: head, Body: body}, nil)
	if err != nil {
		return nil, err
	}
	defer r.Release()
	s := r.stored()
	return append(bytes.Clone(s.Head), s.Body...), nil
}

// TestGolden reads records as the first version wrote them. A line that changes means
// that a journal cannot be replayed: add a format instead.
func TestGolden(t *testing.T) {
	arena.CheckLeaks(t)
	file, err := os.ReadFile("../../../proto/testdata/block/records.txt")
	require.NoError(t, err)
	lines := 0
	for line := range strings.Lines(string(file)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		b, err := hex.DecodeString(digits)
		require.NoError(t, err)
		got, err := again(b[:headSize], b[headSize:])
		require.NoError(t, err, name)
		require.Equal(t, b, got, name)
		for n := range headSize {
			_, err := again(b[:n], b[headSize:])
			require.Error(t, err)
		}
		b[0] = sealedFormat + 1
		_, err = again(b[:headSize], b[headSize:])
		require.Equal(t, store.KindUnknownFormat, store.KindOf(err))
		lines++
	}
	require.Equal(t, 3, lines)
}

// Whatever a journal returns, decoding it gives an error or a record that is written the
// same.
func FuzzDecode(f *testing.F) {
	f.Add([]byte("\x01\x00\x00\x00\x00\x00\x00\x00\x10\x00\x00\x00\x00\x00\x00\x00\x00\x04data"))
	f.Add([]byte("\x01\x02\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x40\x00sixteen bytes id\x00\x00\x40\x00sum gen ms"))
	f.Fuzz(func(t *testing.T, b []byte) {
		n := min(headSize, len(b))
		if got, err := again(b[:n], b[n:]); err == nil {
			require.Equal(t, b, got)
		}
	})
}

// A long write is several records that share a buffer, which is free when the last of
// them goes.
func TestLongWrite(t *testing.T) {
	arena.CheckLeaks(t)
	p := arena.Get(3<<20 + 5)
	p[2<<20] = 9
	freed := int64(0)
	r := Bytes(100, p, nil, func(n int64) { freed += n })
	cost, count, end := r.Cost(), 0, int64(100)
	for x := r; x != nil; x = x.Next {
		require.Equal(t, end, x.Off)
		require.LessOrEqual(t, x.Len, int64(store.MaxRecordBody))
		end += x.Len
		count++
	}
	require.Equal(t, 4, count)
	require.Equal(t, int64(len(p))+100, end)
	third := r.Next.Next
	third.Retain()
	r.ReleaseAll()
	require.Zero(t, freed)
	require.Equal(t, byte(9), third.Data[0])
	third.Release()
	require.Equal(t, cost, freed)
}
