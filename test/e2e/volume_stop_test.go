package e2e

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// SIGTERM ends the connections of busy NBD clients, and answers none of their requests with
// an error. Clients of other nodes notice nothing, although the owner has gone.
func TestVolumeSIGTERM(t *testing.T) {
	c := startCluster(t, testproc.Options{})
	createVolume(t, c, volumeName)
	addresses := nbdAddresses(c)
	var clients [2]*nbd.Client // of the node that stops, which owns the volume, and of another
	for i := range clients {
		var err error
		clients[i], err = nbd.Connect(t.Context(), "tcp", addresses[i], volumeName)
		require.NoError(t, err)
		defer clients[i].Close()
	}
	const depth = 8
	var started, ended sync.WaitGroup
	var errs [2][depth]error
	stopped := make(chan struct{})
	for i, client := range clients {
		for j := range depth {
			started.Add(1)
			ended.Go(func() {
				write := func() error { return client.Write(make([]byte, 4096), int64(i*depth+j)*4096, false) }
				err := write()
				started.Done()
				for last := false; err == nil && !last; err = write() {
					select {
					case <-stopped:
						last = true
					default:
					}
				}
				errs[i][j] = err
			})
		}
	}
	started.Wait()
	err := c.Nodes()[0].Stop()
	close(stopped)
	ended.Wait()
	require.NoError(t, err)
	for j := range depth {
		require.ErrorIs(t, errs[0][j], nbd.ErrConnection)
		require.NoError(t, errs[1][j])
	}
}
