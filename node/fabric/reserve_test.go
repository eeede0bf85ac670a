package fabric_test

import (
	"context"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
)

// limitDescriptors lowers the limit of the process until restore is called or the test ends.
func limitDescriptors(t *testing.T, n uint64) (restore func()) {
	var usual unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &usual))
	require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: n, Max: usual.Max}))
	restore = sync.OnceFunc(func() { require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &usual)) })
	t.Cleanup(restore)
	return restore
}

func takeAllDescriptors(t *testing.T) {
	for {
		f, err := os.Open(os.DevNull)
		if err != nil {
			require.ErrorIs(t, err, unix.EMFILE)
			return
		}
		t.Cleanup(func() { f.Close() })
	}
}

func awaitEcho(t *testing.T, from *fabric.GRPC) {
	require.Eventually(t, func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		reply, err := from.Call(ctx, 2, echo, &fabric.Message{})
		reply.Release()
		return err == nil
	}, time.Minute, 10*time.Millisecond)
}

func TestNodesConnectWithoutFreeDescriptors(t *testing.T) {
	const limit, reserved = 256, 16
	limitDescriptors(t, limit)
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	a, _ := serve(t, ca, 1)
	b, addr := serve(t, ca, 2)
	handleEcho(b)
	for range reserved + 4 { // so descriptors must return to the reserve
		takeAllDescriptors(t)
		a.SetPeer(2, addr)
		awaitEcho(t, a)
		a.SetPeer(2, "") // closes the connection
	}
}

func TestFabricIsStarvedIfItCannotAccept(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	waiting, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer waiting.Close()
	a, _ := serve(t, ca, 1)
	b := fabric.NewGRPC(2, nodeTLS(t, ca, 2))
	handleEcho(b)
	require.False(t, fabric.Starved(b))

	restore := limitDescriptors(t, 0) // the reserve is of no use either
	var serving sync.WaitGroup
	serving.Go(func() { b.Serve(l) })
	defer serving.Wait()
	defer b.Close()
	require.Eventually(t, func() bool { return fabric.Starved(b) }, time.Minute, 10*time.Millisecond)

	restore()
	a.SetPeer(2, l.Addr().String())
	awaitEcho(t, a)
	waiting.Close() // or Close would wait for its handshake
}
