package meta

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// ask sends a query of a key, and has f happen while it waits.
func (b *bench) ask(key, query string, f func()) ([]byte, error) {
	req := &pb.MetaAskRequest{
		Group: benchGroup, Range: benchRange, Gen: 1, Ns: uint64(benchNS), Key: []byte(key), Query: []byte(query),
	}
	done := make(chan struct{})
	time.AfterFunc(store.Patience/20, func() { defer close(done); f() })
	defer func() { <-done }()
	return b.srv.ask(context.Background(), fabric.Peer{}, req)
}

// TestQueriesWaitForCommands has queries wait at a leader until a command has told them something,
// and until it leads no more.
func TestQueriesWaitForCommands(t *testing.T) {
	b := newBench(t)
	got, err := b.ask("k", "k?", func() { require.NoError(t, b.run(opPin, "k", []byte("news"))) })
	require.NoError(t, err)
	require.Equal(t, "news", string(got))

	got, err = b.ask("l", "l?", func() { require.Error(t, b.run(opUnpin, "l", []byte("no effect"))) })
	require.NoError(t, err)
	require.Empty(t, got)

	_, err = b.ask("l", "l?", func() { require.NoError(t, b.g.Close()) })
	require.True(t, store.Is(err, store.KindUnavailable) || store.Is(err, store.KindMoved), "%v", err)
}
