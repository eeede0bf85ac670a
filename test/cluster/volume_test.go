package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/host"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// volumeHost serves volumes on a node, as its process does.
func volumeHost(t *testing.T, c *testcluster.Cluster, name string) *host.Host {
	n := c.Node(name)
	h, err := host.New(host.Config{
		Store: n.Store(), Journals: n.Journals(), Peers: n.Peers(), Catalog: catalog.New(n.Store()), Logger: testcluster.Logger(t).With("host", name),
	})
	require.NoError(t, err)
	return h
}

func newVolume(t *testing.T, st store.Store) catalog.VolumeID {
	cat := catalog.New(st)
	family, err := cat.CreateFamily(t.Context(), "o", "")
	require.NoError(t, err)
	id := catalog.VolumeID{Family: family.NS}
	id.Branch, err = blocks.NewClient(st).CreateVolume(t.Context(), family.NS, &blocks.CreateVolume{
		Attributes: blocks.Attributes{Spec: blocks.Spec{Size: 8, Type: blocks.TypeIO2, IOPS: 8000}},
	})
	require.NoError(t, err)
	return id
}

// volumeWriters write numbers to blocks of their own by way of one host, and remember
// what was acknowledged. Every request must succeed.
type volumeWriters struct {
	device  host.Device
	size    int64 // of a block
	blocks  int64 // of each writer
	running sync.WaitGroup
	stopped chan struct{}

	mu    sync.Mutex
	acked map[int64]uint64
	count int
}

func writeVolume(t *testing.T, h *host.Host, id catalog.VolumeID, first, blocks, size int64) *volumeWriters {
	d, err := h.Open(t.Context(), id)
	require.NoError(t, err)
	w := &volumeWriters{device: d, size: size, blocks: blocks, stopped: make(chan struct{}), acked: map[int64]uint64{}}
	for i := range int64(4) {
		w.running.Go(func() { w.write(t, first+i*blocks) })
	}
	return w
}

func (w *volumeWriters) write(t *testing.T, first int64) {
	for n := uint64(1); ; n++ {
		select {
		case <-w.stopped:
			return
		default:
		}
		b := first + int64(n*7919)%w.blocks
		if err := w.device.Write(context.Background(), numbered(b, n, w.size), b*w.size, n%16 == 0); err != nil {
			t.Errorf("write %d of block %d: %v", n, b, err)
			return
		}
		w.mu.Lock()
		w.acked[b] = n
		w.count++
		w.mu.Unlock()
	}
}

// numbered fills a block with its number and that of the write.
func numbered(b int64, n uint64, size int64) []byte {
	p := arena.Get(int(size))
	for i := 0; i < len(p); i += 16 {
		binary.BigEndian.PutUint64(p[i:], uint64(b))
		binary.BigEndian.PutUint64(p[i+8:], n)
	}
	return p
}

func (w *volumeWriters) await(t *testing.T, more int) {
	t.Helper()
	progress := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.count
	}
	until := progress() + more
	require.Eventually(t, func() bool { return progress() >= until }, patience, 10*time.Millisecond)
}

func (w *volumeWriters) stop() {
	close(w.stopped)
	w.running.Wait()
	w.device.Close()
}

// check reads back all that was acknowledged.
func (w *volumeWriters) check(t *testing.T, d host.Device) {
	t.Helper()
	got := arena.Get(int(w.size))
	defer arena.Put(got)
	for b, n := range w.acked {
		var holes nbd.Holes
		require.NoError(t, d.Read(t.Context(), got, b*w.size, &holes))
		require.NoError(t, holes.Fill(got))
		want := numbered(b, n, w.size)
		require.True(t, bytes.Equal(want, got), "block %d has write %d, not %d", b, binary.BigEndian.Uint64(got[8:]), n)
		arena.Put(want)
	}
}

// Clients on two nodes write to a volume that a third one serves. That node dies;
// it returns, and another holder's node dies, then the
// new owner. No request fails, and what was acknowledged is there.
func TestVolumeOutlivesItsOwners(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{blocks.New()} }})
	hosts := map[string]*host.Host{}
	for _, name := range []string{"a1", "b1", "c1"} {
		hosts[name] = volumeHost(t, c, name)
	}
	id := newVolume(t, c.Node("b1").Store())
	d, err := hosts["a1"].Open(t.Context(), id)
	require.NoError(t, err)
	d.Close()

	b, other := writeVolume(t, hosts["b1"], id, 0, 2000, 4096), writeVolume(t, hosts["c1"], id, 100_000, 2000, 4096)
	long := writeVolume(t, hosts["b1"], id, 4000, 10, 1<<20)
	owner := func() string {
		st, err := hosts["b1"].Stats(t.Context(), id)
		require.NoError(t, err)
		return st.Owner
	}
	step := func(what string, f func()) {
		t.Logf("%s", what)
		f()
		b.await(t, 300)
		other.await(t, 300)
		long.await(t, 30)
		t.Logf("%s serves the volume", owner())
	}
	step("all up", func() {})
	require.Equal(t, c.Node("a1").Peers().Self(), owner())
	step("the owner's node dies", func() { c.Kill("a1"); go hosts["a1"].Close() })
	step("it returns", func() { c.Restart("a1"); c.WaitReady() })
	step("a holder's node dies", func() { c.Kill("a2") })
	step("it returns", func() { c.Restart("a2"); c.WaitReady() })
	b.stop()
	other.stop()
	long.stop()

	h := volumeHost(t, c, "a1")
	d, err = h.Open(t.Context(), id)
	require.NoError(t, err)
	b.check(t, d)
	other.check(t, d)
	long.check(t, d)
	d.Close()
	require.NoError(t, hosts["b1"].Close())
	require.NoError(t, hosts["c1"].Close())
	d, err = h.Open(t.Context(), id) // from blobs
	require.NoError(t, err)
	b.check(t, d)
	other.check(t, d)
	long.check(t, d)
	d.Close()
	require.NoError(t, h.Close())
}

// Two nodes are a part of a zone and one more node, and they leave a quorum: the volume needs a
// takeover, although one of them is a journal replica.
func TestVolumeOutlivesItsOwnerAndAReplica(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{blocks.New()} }})
	id := newVolume(t, c.Node("c1").Store())
	owner := volumeHost(t, c, "a1")
	d, err := owner.Open(t.Context(), id)
	require.NoError(t, err)
	require.NoError(t, d.Write(t.Context(), numbered(0, 1, 4096), 0, true))
	d.Close()

	view := c.Node("a1").Root().View()
	var replicas []string
	require.Eventually(t, func() bool { // the first segments may predate the heartbeats of some nodes
		for _, disks := range owner.Journals().Open {
			replicas = nil
			for _, disk := range disks {
				replicas = append(replicas, view.Node(placement.NodeID(view.Disk(placement.DiskID(disk)).Node)).Name)
			}
			if len(replicas) < 3 || slices.Contains(replicas, "a1") {
				return false
			}
		}
		return len(replicas) > 0
	}, patience, 50*time.Millisecond)
	c.Kill("a1")
	c.Kill(replicas[slices.IndexFunc(replicas, func(name string) bool { return name[0] == 'b' })])
	var closing sync.WaitGroup
	closing.Go(func() { _ = owner.Close() }) // it has no node to flush through
	defer closing.Wait()

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	next := volumeHost(t, c, "c1")
	d, err = next.Open(ctx, id)
	require.NoError(t, err)
	require.NoError(t, d.Write(ctx, numbered(1, 2, 4096), 4096, true))
	(&volumeWriters{size: 4096, acked: map[int64]uint64{0: 1, 1: 2}}).check(t, d)
	d.Close()
	require.NoError(t, next.Close())
}
