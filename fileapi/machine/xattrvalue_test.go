package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire"
)

func TestXattrValueOutlivesItsRow(t *testing.T) {
	want := ValueRec{Value: []byte("value")}
	var row wire.Coder
	want.Wire(&row)

	var got ValueRec
	got.Wire(&wire.Coder{B: row.B, Reading: true})
	clear(row.B) // an iterator reuses its buffer when it moves
	require.Equal(t, want, got)
}
