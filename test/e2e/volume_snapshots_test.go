package e2e

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

const (
	snapPage  = 16 << 10 // what a volume shares with its snapshots or not
	snapPages = 2048
	snapHot   = 32 // pages that are written between any two snapshots, the first ones
	snapCold  = 16 // others, by chance

	// otherCalls is more than nodes make for other reasons while a volume is attached.
	otherCalls = 250
)

// A volume with many snapshots costs no more to attach and to read than one that
// has none, and takes the space of what differs. Deleting every second snapshot
// gives back what only those had.
func TestManySnapshots(t *testing.T) {
	t.Parallel() // it waits more than it works
	count := 60
	if *long {
		count = 500
	}
	c := startCluster(t, testproc.Options{})
	h := newHistory(t, c)
	began := time.Now()
	for range count {
		h.rewrite(t)
		h.snapshot(t)
	}
	h.rewrite(t)
	t.Logf("%d snapshots in %v", count, time.Since(began).Round(time.Millisecond))
	h.writePlain(t)
	h.requireStored(t, "all snapshots")
	for i := 0; i < count; i += 2 {
		h.delete(t, i)
	}
	h.requireStored(t, "every second one deleted")
	h.disk.Close()

	require.NoError(t, c.Stop()) // nobody remembers anything that was read
	require.NoError(t, c.StartAll(t.Context()))
	plain, old := h.cost(t, "plain"), h.cost(t, "old")
	t.Logf("attach: %v without snapshots, %v with", plain.attach, old.attach)
	t.Logf("read %d pages: %v without, %v with", snapPages, plain.read, old.read)
	require.LessOrEqual(t, old.attach.Calls, plain.attach.Calls+otherCalls, "attaching must not look at each snapshot")
	require.InDelta(t, plain.read.Read, old.read.Read, float64(plain.read.Read)/10, "bytes read from disks")
	// A page takes one call, or none if it is on the node that serves the volume, and a second one
	// if the machine is too busy for the first.
	rate := idleCalls(t, c)
	without, with := plain.readCalls(rate), old.readCalls(rate)
	t.Logf("less %.0f calls a second at rest: %.0f without, %.0f with", rate, without, with)
	require.LessOrEqual(t, with, max(snapPages, without)*1.1, "a page takes more calls with snapshots")
}

// idleCalls returns how many calls a second the nodes make without clients.
func idleCalls(t *testing.T, c *testproc.Cluster) float64 {
	before, began := usageOf(t, c), time.Now()
	time.Sleep(4 * time.Second)
	return float64(usageOf(t, c).Calls-before.Calls) / time.Since(began).Seconds()
}

// snapshotHistory is a volume with snapshots, and what they hold.
type snapshotHistory struct {
	c         *testproc.Cluster
	rng       *rand.Rand
	disk      *workload.Disk
	moment    int
	now       [snapPages]int // when each page was written last
	snapshots []snapshotOf   // from the oldest
}

type snapshotOf struct {
	id    string
	pages [snapPages]int
	gone  bool
}

func newHistory(t *testing.T, c *testproc.Cluster) *snapshotHistory {
	createVolume(t, c, "old")
	h := &snapshotHistory{c: c, rng: rand.New(rand.NewPCG(*seed, 0)), disk: workload.NewDisk(t.Context(), "old", 0, nbdAddresses(c))}
	h.write(t, 0, snapPages)
	return h
}

// write writes pages that lie together, 1 MiB at a time.
func (h *snapshotHistory) write(t *testing.T, page, n int) {
	t.Helper()
	for i := range n {
		h.now[page+i] = h.moment
	}
	h.copy(t, h.disk, page, n)
}

// copy writes to a disk what pages hold now.
func (h *snapshotHistory) copy(t *testing.T, d *workload.Disk, page, n int) {
	t.Helper()
	var b []byte
	for i := page; i < page+n; i++ {
		b = append(b, pageOf(i, h.now[i])...)
		if len(b) == 1<<20 || i == page+n-1 {
			require.NoError(t, d.Write(b, int64(i+1)*snapPage-int64(len(b)), false))
			b = nil
		}
	}
}

// writePlain makes a volume that holds the same and has no snapshots.
func (h *snapshotHistory) writePlain(t *testing.T) {
	t.Helper()
	createVolume(t, h.c, "plain")
	d := workload.NewDisk(t.Context(), "plain", 0, nbdAddresses(h.c))
	defer d.Close()
	h.copy(t, d, 0, snapPages)
}

func pageOf(page, moment int) []byte {
	b := make([]byte, snapPage)
	_, _ = rand.NewChaCha8([32]byte{byte(page), byte(page >> 8), byte(moment), byte(moment >> 8)}).Read(b)
	return b
}

func (h *snapshotHistory) rewrite(t *testing.T) {
	t.Helper()
	h.moment++
	h.write(t, 0, snapHot)
	for range snapCold {
		h.write(t, h.rng.IntN(snapPages), 1)
	}
}

func (h *snapshotHistory) snapshot(t *testing.T) {
	t.Helper()
	s := snapshotOf{pages: h.now}
	var made struct{ ID string }
	cairnJSON(t, h.c.Node("a1"), &made, "volume", "snapshot", "old")
	s.id = made.ID
	h.snapshots = append(h.snapshots, s)
}

func (h *snapshotHistory) delete(t *testing.T, i int) {
	t.Helper()
	cairnJSON(t, h.c.Node("a1"), new(any), "volume", "delete", h.snapshots[i].id)
	h.snapshots[i].gone = true
}

// distinct counts the versions of pages that the volume and its snapshots have.
func (h *snapshotHistory) distinct() int {
	type version struct{ page, moment int }
	all := map[version]bool{}
	for page, m := range h.now {
		all[version{page, m}] = true
	}
	for _, s := range h.snapshots {
		for page, m := range s.pages {
			if !s.gone {
				all[version{page, m}] = true
			}
		}
	}
	return len(all)
}

// requireStored waits until both volumes take the space of what they have.
func (h *snapshotHistory) requireStored(t *testing.T, when string) {
	t.Helper()
	want, began := int64(h.distinct())*snapPage, time.Now()
	var old, plain struct {
		Stored int64 `json:"stored_bytes"`
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		cairnJSON(t, h.c.Node("a1"), &old, "volume", "show", "old")
		cairnJSON(t, h.c.Node("a1"), &plain, "volume", "show", "plain")
		if old.Stored == want && plain.Stored == snapPages*snapPage {
			break
		}
	}
	t.Logf("%s: %d MiB for the volume with %d snapshots, %d MiB for the other, after %v",
		when, old.Stored>>20, len(h.snapshots), plain.Stored>>20, time.Since(began).Round(time.Millisecond))
	require.Equal(t, want, old.Stored)
	require.EqualValues(t, snapPages*snapPage, plain.Stored)
}

// cost is the work that the cluster had.
type cost struct {
	attach, read usage
	reading      time.Duration
}

// readCalls leaves out heartbeats and the like, of which a busy machine fits more into a read.
func (c cost) readCalls(idleRate float64) float64 {
	return float64(c.read.Calls) - idleRate*c.reading.Seconds()
}

// cost attaches a volume that nobody has used since the nodes were started, and
// reads it page by page.
func (h *snapshotHistory) cost(t *testing.T, name string) cost {
	t.Helper()
	before := usageOf(t, h.c)
	d := workload.NewDisk(t.Context(), name, 0, nbdAddresses(h.c))
	defer d.Close()
	b := make([]byte, snapPage)
	require.NoError(t, d.Read(b, 0))
	attached, began := usageOf(t, h.c), time.Now()
	for _, page := range h.rng.Perm(snapPages) {
		require.NoError(t, d.Read(b, int64(page)*snapPage))
		require.True(t, bytes.Equal(pageOf(page, h.now[page]), b), "page %d of %s", page, name)
	}
	return cost{attached.minus(before), usageOf(t, h.c).minus(attached), time.Since(began)}
}

// usage is what tests read of the admin API's account of work done.
type usage struct {
	CPU   float64
	Calls int64
	Read  int64
}

func (u usage) String() string {
	return fmt.Sprintf("%d calls, %d KiB from disks, %.2f s of CPU", u.Calls, u.Read>>10, u.CPU)
}

func (u usage) minus(v usage) usage { return usage{u.CPU - v.CPU, u.Calls - v.Calls, u.Read - v.Read} }

func usageOf(t *testing.T, c *testproc.Cluster) usage {
	t.Helper()
	api, err := c.Node("a1").AdminClient()
	require.NoError(t, err)
	u, err := api.ResourceUsage(t.Context())
	require.NoError(t, err)
	return usage{u.CPUSeconds, int64(u.Calls), int64(u.DiskRead)}
}
