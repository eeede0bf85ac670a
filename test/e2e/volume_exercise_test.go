package e2e

import (
	"context"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

var exerciseTime = flag.Duration("exercise", 12*time.Second, "how long a volume is exercised")

// copied is a snapshot, or a clone, and what it must hold.
type copied struct {
	export string
	state  []map[int]uint64
}

// Connections to all nodes write, trim, zero, read and flush one volume while it
// is snapshotted, cloned and grown. Each snapshot and clone holds what the volume
// held at its moment, and nothing that came later.
func TestVolumeExercise(t *testing.T) {
	c := startCluster(t, testproc.Options{})
	createVolume(t, c, volumeName)
	load := newVolumeLoad(t.Context(), volumeName, nbdAddresses(c), *seed)
	defer load.close()
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); load.run(ctx) }()
	defer func() { stop(); <-done }()

	var copies []copied
	size := 4
	for end, i := time.Now().Add(*exerciseTime), 0; time.Now().Before(end); i++ {
		time.Sleep(*exerciseTime / 8)
		copies = append(copies, snapshotAndClone(t, c, load, i))
		if i%3 == 0 {
			size++
			cairnJSON(t, c.Node("b1"), new(any), "volume", "resize", volumeName, fmt.Sprintf("%dGiB", size))
		}
		if len(copies) > 4 {
			checkCopy(t, c, load, copies[0])
			copies = copies[1:]
		}
	}
	stop()
	<-done
	load.requireClean(t)
	load.requireState(t, volumeName, nbdAddresses(c), load.state())
	for _, x := range copies {
		checkCopy(t, c, load, x)
	}
	d := workload.NewDisk(t.Context(), volumeName, 0, nbdAddresses(c))
	defer d.Close()
	grown, err := d.Size()
	require.NoError(t, err)
	require.EqualValues(t, size, grown>>30, "a new connection sees the new size")
}

// snapshotAndClone takes a snapshot at a moment when nothing is in flight, so that
// it is known what it must hold; every second time, of a clone of it.
func snapshotAndClone(t *testing.T, c *testproc.Cluster, load *volumeLoad, i int) copied {
	t.Helper()
	node := c.Nodes()[i%len(c.Nodes())]
	var snap struct {
		ID string `json:"id"`
	}
	load.still.Lock()
	state := load.state()
	cairnJSON(t, node, &snap, "volume", "snapshot", volumeName)
	load.still.Unlock()
	if i%2 == 0 {
		return copied{volumeName + "@" + snap.ID, state}
	}
	clone := fmt.Sprintf("clone-%d", i)
	cairnJSON(t, node, new(any), "volume", "create", clone, "--from", snap.ID)
	return copied{clone, state}
}

func checkCopy(t *testing.T, c *testproc.Cluster, load *volumeLoad, x copied) {
	t.Helper()
	load.requireState(t, x.export, nbdAddresses(c), x.state)
}
