package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire"
)

func TestWrappedKeyOutlivesItsRow(t *testing.T) {
	want := Encryption{KeyID: "key", Wrapped: []byte("wrapped data key")}
	var row wire.Coder
	want.wire(&row)

	var got Encryption
	got.wire(&wire.Coder{B: row.B, Reading: true})
	clear(row.B) // an iterator reuses its buffer when it moves
	require.Equal(t, want, got)
}
