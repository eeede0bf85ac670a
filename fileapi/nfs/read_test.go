package nfs

import (
	"context"
	"net"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
)

func TestReadsShareOnlyAQueryThatBeginsAfterThem(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		n := e.nodes[0]
		c := must(nfsclient.Connect(ctx, nfsclient.Config{Slots: 8, Dial: func(context.Context) (net.Conn, error) { return n.listener.dial("10.0.0.1"), nil }}))
		f := must(must(c.Mount(ctx, "home")).Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		var reads sync.WaitGroup
		n.delay.Store(int64(time.Second))
		reads.Go(func() { assert.Zero(t, must(f.ReadAt(ctx, make([]byte, 1), 0))) })
		synctest.Wait()
		require.NoError(t, f.WriteAt(ctx, []byte("written"), 0))
		got := make([]byte, 7)
		for i := range got {
			reads.Go(func() { must(f.ReadAt(ctx, got[i:i+1], int64(i))) })
		}
		reads.Wait()
		require.Equal(t, "written", string(got))
		require.EqualValues(t, 2, n.maps.Load())
	})
}
