package wiretest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// FuzzRows decodes rows of every kind: damaged ones give an error, and what decodes must
// keep its meaning when it is written again.
func FuzzRows(f *testing.F, rows []Format) {
	for i, r := range rows {
		f.Add(uint8(i), r.Bytes)
	}
	f.Fuzz(func(t *testing.T, kind uint8, b []byte) {
		r := rows[int(kind)%len(rows)]
		once, err := r.Again(b)
		if err != nil {
			k := store.KindOf(err)
			require.True(t, k == store.KindCorrupt || k == store.KindUnknownFormat, "%v", err)
			return
		}
		twice, err := r.Again(once)
		require.NoError(t, err)
		require.Equal(t, once, twice)
	})
}

// Harmless accepts any error of a command or query but those that mean a bug or a
// damaged row.
func Harmless(t require.TestingT, err error) {
	if err != nil {
		require.NotEqual(t, store.KindInternal, store.KindOf(err), "%v", err)
		require.NotEqual(t, store.KindCorrupt, store.KindOf(err), "%v", err)
	}
}
