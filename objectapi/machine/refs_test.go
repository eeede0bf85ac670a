package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestRefsOfLargeObjects(t *testing.T) {
	refs := []store.Ref{{Blob: store.MakeBlobID(1, 2, 3, 4), Len: 5, CRC: 6}}
	of := func(col store.Col, page int, value []byte) []store.Ref {
		_, got, err := New().Refs(store.Row{Col: col, Suffix: rowSuffix(make([]byte, len(VersionID{})), page), Value: value})
		require.NoError(t, err)
		return got
	}
	require.Equal(t, refs, of(colManifest, 0, encodeManifest(&body{refs: refs})))
	require.Equal(t, refs, of(colPart, 1, (&partRec{body: body{kind: bodyRefs, refs: refs}}).encode()))
	for page := range 2 {
		require.Empty(t, of(colManifest, page, (&indexRec{start: int64(page), parts: []indexPart{{1, 1}}}).encode()))
	}
}
