package e2e

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// An owner hangs, another one takes the volume over, and the old one goes on. What
// a client had sent to it, given up and sent again elsewhere must not come back
// over what was written since. A client that waits all the time is answered in
// the end, by the new owner, and its writes are there for all.
func TestStaleOwner(t *testing.T) {
	t.Parallel() // it waits more than it works
	c := startCluster(t, testproc.Options{})
	createVolume(t, c, volumeName)
	gone, stays, old := staleClients(t, c)
	defer stays.Close()

	require.NoError(t, old.Pause())
	lost, late := make(chan error, staleWrites), make(chan error, staleWrites)
	for i := range staleWrites {
		go func() { lost <- gone.Write(staleBlock("gone"), staleAt(0, i), true) }()
		go func() { late <- stays.Write(staleBlock("late"), staleAt(1, i), true) }()
	}
	time.Sleep(200 * time.Millisecond) // they are in the buffers of the sockets
	require.NoError(t, gone.Close())

	others := slices.DeleteFunc(nbdAddresses(c), func(a string) bool { return a == old.NBD })
	d := workload.NewDisk(t.Context(), volumeName, 0, others)
	defer d.Close()
	for i := range staleWrites {
		require.NoError(t, d.Write(staleBlock("gone"), staleAt(0, i), true)) // the same again
		require.NoError(t, d.Write(staleBlock("new"), staleAt(0, i), true))
		require.NoError(t, d.Write(staleBlock("new"), staleAt(1, i), true))
	}
	require.NoError(t, old.Resume())

	for range staleWrites {
		require.ErrorIs(t, <-lost, nbd.ErrConnection)
		require.NoError(t, <-late)
	}
	require.NotEqual(t, old.Name, volumeOf(t, c, volumeName).Owner)
	for _, n := range c.Nodes() {
		requireStale(t, n, 0, "new")
		requireStale(t, n, 1, "late")
	}
}

const staleWrites = 16

// staleAt is where a client writes: each block lies in a page of its own.
func staleAt(client, i int) int64 { return int64(client*staleWrites+i) * (64 << 10) }

func staleBlock(what string) []byte {
	return bytes.Repeat([]byte(what+" "), blockSize/len(what+" ")+1)[:blockSize]
}

// staleClients connects two clients to the node that serves the volume.
func staleClients(t *testing.T, c *testproc.Cluster) (gone, stays *nbd.Client, owner *testproc.Node) {
	t.Helper()
	d := workload.NewDisk(t.Context(), volumeName, 0, nbdAddresses(c))
	defer d.Close()
	require.NoError(t, d.Write(staleBlock("first"), 0, true))
	owner = c.Node(volumeOf(t, c, volumeName).Owner)
	for _, conn := range []**nbd.Client{&gone, &stays} {
		var err error
		*conn, err = nbd.Connect(t.Context(), "tcp", owner.NBD, volumeName)
		require.NoError(t, err)
		require.NoError(t, (*conn).Write(staleBlock("first"), 0, true))
	}
	return gone, stays, owner
}

// requireStale reads at a node what a client and its rivals wrote.
func requireStale(t *testing.T, n *testproc.Node, client int, want string) {
	t.Helper()
	d := workload.NewDisk(t.Context(), volumeName, 0, []string{n.NBD})
	defer d.Close()
	got := make([]byte, blockSize)
	for i := range staleWrites {
		require.NoError(t, d.Read(got, staleAt(client, i)))
		require.True(t, bytes.Equal(staleBlock(want), got), "%s: write %d of client %d reads as %.5q, not %q", n.Name, i, client, got, want)
	}
}
