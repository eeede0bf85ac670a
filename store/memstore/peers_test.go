package memstore_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestPeersConformance(t *testing.T) {
	net := memstore.NewPeers()
	storetest.RunPeers(t, 3, func(t testing.TB, node int) store.Peers {
		p := net.Start(fmt.Sprint("n", node))
		t.Cleanup(p.Kill)
		return p
	})
}

// TestHungProcess sees that a request arrives although its caller has given up,
// and that a killed process is not taken for one that is gone.
func TestHungProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := memstore.NewPeers()
		a, b := net.Start("a"), net.Start("b")
		served := 0
		b.Serve(store.KindBlock, func(_ context.Context, _ string, req *store.PeerMessage) (*store.PeerMessage, error) {
			require.Equal(t, "x", string(req.Body.Parts()[0]))
			served++
			return &store.PeerMessage{}, nil
		})
		b.Hang()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		body := []byte("x")
		_, err := a.Call(ctx, b.Self(), store.KindBlock, nil, body)
		require.True(t, store.Is(err, store.KindTimeout), "%v", err)
		body[0] = 'y' // the caller has its buffer back
		require.Zero(t, served)
		b.Resume()
		synctest.Wait()
		require.Equal(t, 1, served)

		b.Kill()
		_, err = a.Call(t.Context(), b.Self(), store.KindBlock, nil)
		require.True(t, store.Is(err, store.KindUnavailable), "%v", err)
		require.Empty(t, store.ReasonOf(err))
	})
}
