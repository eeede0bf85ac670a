package e2e

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

var rebuildMiB = flag.Int("rebuild", 0, "MiB that the cluster of TestRebuild holds; 0 skips it")

const rebuildObject = 8 << 20

// TestRebuild wipes the data of one node of six under load. No request fails, and the
// cluster becomes whole by itself. Times are printed, not judged.
func TestRebuild(t *testing.T) {
	if *rebuildMiB <= 0 {
		t.Skip("a measurement: give -rebuild MiB")
	}
	c := startCluster(t, testproc.Options{Settings: []string{"down_out: 10s", "format_empty_disks: true"}})
	a1, victim := c.Node("a1"), c.Node("b1")
	speed := diskSpeed(t, victim.Dir)
	l := newSteadyLoad(t, c, *rebuildMiB, rebuildObject)
	waitClean(t, a1, 10*time.Minute)
	calm := func() { time.Sleep(min(10*time.Second+time.Duration(l.objects)*100*time.Millisecond, time.Minute)) }
	l.during(t, "warming up", calm)
	before := l.during(t, "before", calm)

	lost := segmentBytes(t, a1, victim.Name)
	l.during(t, "wiped, not yet given up", func() {
		victim.Kill()
		require.NoError(t, os.RemoveAll(filepath.Join(victim.Dir, "disk")))
		require.NoError(t, victim.Start())
		awaitRepair(t, a1, func(s *testproc.Status) bool { return s.Repairs.Slots+s.Repairs.Lost > 0 })
	})
	began := time.Now()
	during := l.during(t, "during repair", func() {
		awaitRepair(t, a1, func(s *testproc.Status) bool { return s.Repairs.Done == s.Repairs.Total })
	})
	took := time.Since(began)
	t.Logf("p99 during repair is %.2f times that before", float64(during)/float64(before))
	t.Logf("%d MiB rebuilt in %v: %.1f MiB/s; the disk alone writes and syncs %.0f MiB/s",
		lost>>20, took.Round(time.Second), float64(lost>>20)/took.Seconds(), speed)
	waitClean(t, a1, 10*time.Minute)

	// With three of six nodes left, each read needs a shard that was rebuilt. Only their
	// data is taken from the others, so that metadata keeps its majorities.
	for _, name := range []string{"a2", "b2", "c2"} {
		n := c.Node(name)
		n.Kill()
		require.NoError(t, os.RemoveAll(filepath.Join(n.Dir, "disk")))
	}
	require.NoError(t, c.StartAll(t.Context()))
	_, err := a1.WaitSettled(t.Context())
	require.NoError(t, err)
	l.check(t)
}

// awaitRepair polls the status until done, and logs the progress now and then.
func awaitRepair(t *testing.T, at *testproc.Node, done func(*testproc.Status) bool) {
	for i := 0; ; i++ {
		s, err := at.Status(t.Context())
		require.NoError(t, err)
		if done(s) {
			return
		}
		if i%10 == 1 {
			text, err := at.Cairn(t.Context(), "status")
			require.NoError(t, err)
			_, text, _ = bytes.Cut(text, []byte("\nrepair "))
			t.Logf("repair %s", text)
		}
		time.Sleep(time.Second)
	}
}

// segmentBytes returns what the disks of a node hold.
func segmentBytes(t *testing.T, at *testproc.Node, name string) (used int64) {
	var status struct {
		Zones []struct {
			Nodes []struct {
				Name  string
				Disks []struct{ Used int64 }
			}
		}
	}
	out, err := at.Cairn(t.Context(), "status", "--json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(out, &status))
	for _, z := range status.Zones {
		for _, n := range z.Nodes {
			if n.Name == name {
				used += n.Disks[0].Used
			}
		}
	}
	return used
}

// diskSpeed returns the MiB a second at which a file in dir takes synced pieces as large as
// shards.
func diskSpeed(t *testing.T, dir string) float64 {
	const pieces = 96
	f, err := os.CreateTemp(dir, "speed")
	require.NoError(t, err)
	defer os.Remove(f.Name())
	defer f.Close()
	piece := random(2, rebuildObject/3)
	began := time.Now()
	for range pieces {
		_, err := f.Write(piece)
		require.NoError(t, err)
		require.NoError(t, f.Sync())
	}
	return float64(pieces*len(piece)>>20) / time.Since(began).Seconds()
}
