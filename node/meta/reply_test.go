package meta

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// A machine may reply with a row, whose memory Pebble reuses for later writes.
func TestReplyOutlivesItsSnapshot(t *testing.T) {
	b := newBench(t)
	filler := bytes.Repeat([]byte("x"), 256<<10)
	var want, got [][]byte
	for round := range uint32(10) {
		blob := b.blob(round)
		require.NoError(t, b.refer("k", blob, 0))
		reply, err := b.ask("k", "k", func() {})
		require.NoError(t, err)
		want = append(want, blob[:])
		got = append(got, reply)
		for range 32 {
			require.NoError(t, b.run(opPin, "l", filler))
		}
	}
	require.Equal(t, want, got)
}
