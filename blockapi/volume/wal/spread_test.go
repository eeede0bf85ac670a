package wal

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A client may zero no bytes at any offset of its volume.
func TestOnlyAMarkMarks(t *testing.T) {
	mark, zeroing := Mark(7, nil), Zeroes(64<<40, 0, nil)
	defer mark.Release()
	defer zeroing.Release()
	require.EqualValues(t, 7, mark.marks())
	require.Zero(t, zeroing.marks())
}
