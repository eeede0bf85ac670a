package e2e

import (
	"bytes"
	"flag"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

var movementMiB = flag.Int("movement", 0, "MiB that the cluster of TestMovement holds at first; 0 skips it")

const (
	// movementObject is small, so that chance fills the placement groups evenly, and its
	// shards need no padding.
	movementObject = 768 << 10
	// movementOverhead is that of RS(3,3).
	movementOverhead = 2
)

// TestMovement grows six nodes to nine under load, drains one and replaces one. No request
// fails, and the bytes that nodes copy are within 5 % of the ideal. That follows from what
// the clients wrote and the number of nodes; the planner is not asked for it.
func TestMovement(t *testing.T) {
	if *movementMiB <= 0 {
		t.Skip("a measurement: give -movement MiB")
	}
	c := startCluster(t, testproc.Options{})
	l := newSteadyLoad(t, c, *movementMiB, movementObject)
	a1 := c.Node("a1")
	for _, step := range []struct {
		name   string
		join   []string
		change []string
		leaves string
		share  float64 // of all that is stored
	}{
		{name: "grow", join: []string{"a3", "b3", "c3"}, share: 3.0 / 9},
		{name: "drain", change: []string{"--drain", "b1"}, leaves: "b1", share: 1.0 / 9},
		{name: "replace", join: []string{"c4"}, change: []string{"--replace", "c1", "--with", "c4"}, leaves: "c1", share: 1.0 / 9},
	} {
		l.during(t, step.name, func() {
			for _, name := range step.join {
				_, err := c.Add(t.Context(), name, name[:1])
				require.NoError(t, err)
			}
			waitClean(t, a1, 10*time.Minute)
			filled, written := filledBytes(t, c), l.written.Load()
			_, err := a1.Cairn(t.Context(), append([]string{"apply"}, step.change...)...)
			require.NoError(t, err)

			// Of what is written meanwhile, half comes before its slot moves.
			ideal := step.share * movementOverhead * float64(written+l.written.Load()) / 2
			moved := float64(filledBytes(t, c) - filled)
			t.Logf("%s: moved %.0f MiB, ideal %.0f MiB (%+.1f %%)", step.name, moved/(1<<20), ideal/(1<<20), 100*(moved/ideal-1))
			assert.InEpsilon(t, ideal, moved, 0.05, step.name)
			if step.leaves != "" {
				c.Node(step.leaves).Kill()
			}
			waitClean(t, a1, 10*time.Minute)
		})
	}
	l.check(t)
}

var slotFilled = regexp.MustCompile(`msg="slot filled".* bytes=(\d+)`)

// filledBytes returns what all nodes have brought into slots, by their logs.
func filledBytes(t *testing.T, c *testproc.Cluster) (sum int64) {
	for _, n := range c.Nodes() {
		log, err := os.ReadFile(n.Log)
		require.NoError(t, err)
		require.False(t, bytes.Contains(log, []byte("backfill of a slot failed")), "a fill at %s broke off, and its bytes are not logged", n.Name)
		for _, m := range slotFilled.FindAllSubmatch(log, -1) {
			size, err := strconv.ParseInt(string(m[1]), 10, 64)
			require.NoError(t, err)
			sum += size
		}
	}
	return sum
}
