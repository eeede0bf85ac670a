package disk

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The first write starts a segment, whose header has the disk's UUID, while the journal rewrites
// the superblock. The race detector checks that the two are ordered.
func TestJournalBeginsDuringTheFirstWrite(t *testing.T) {
	for range 20 {
		b, id := newBench(t), ShardID{Blob: blob(1, 1)}
		written := make(chan error)
		go func() { written <- b.write(id, content(id, 1000, 0)) }()
		require.NoError(t, b.d.BeginJournal())
		require.NoError(t, <-written)
		b.close()
		b.open()
		require.True(t, b.d.Journaled())
		require.Equal(t, testID, b.d.Identity())
		b.close()
	}
}
