package placement

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReencodingLife(t *testing.T) {
	row := PG{ID: 4, Policy: 1, Gen: 5, Encoding: 1, Holders: []DiskID{7}}
	targeted := row.Targeted(Policy{ID: 2, K: 2, M: 1}, []DiskID{7, 8, 9})
	switched := targeted.Switched()
	require.Equal(t, PG{ID: 4, Policy: 2, Gen: 7, Encoding: 2, Holders: []DiskID{7, 8, 9}}, switched)
	golden(t, "pg_v2.hex", AppendPG(nil, &targeted))
	for _, pg := range []PG{targeted, switched} {
		b := AppendPG(nil, &pg)
		back, err := DecodePG(4, b)
		require.NoError(t, err)
		require.Equal(t, pg, back)
		_, err = DecodePG(4, b[:len(b)-1])
		require.Error(t, err)
	}

	old, next := row.Encoding.Index(0), switched.Encoding.Index(1)
	require.True(t, targeted.Needs(7, old) && targeted.Needs(8, next) && switched.Needs(8, next))
	require.True(t, row.Needs(8, next), "a row from a backup")
	require.False(t, switched.Needs(7, old) || switched.Needs(9, next))
	copies := row.Targeted(Policy{ID: 2, K: 1, M: 1}, []DiskID{8, 9})
	require.True(t, copies.Needs(8, old), "the same k is the same encoding")
	require.False(t, copies.Needs(9, old))
}
