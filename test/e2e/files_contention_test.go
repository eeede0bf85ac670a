package e2e

import (
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/contention"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

var (
	contentionTime = flag.Duration("contention", 4*time.Second, "how long each part of TestContention lasts at least")
	contentionWork = flag.String("work", strings.Join(contention.Names(), ","), "the kinds of work of TestContention")
)

// Programs on three mounts compete for locks, logs and jobs, and remove and restore trees.
func TestContention(t *testing.T) {
	if !*long {
		t.Skip("it takes more than a minute of CPU; pass -long")
	}
	needFUSE(t)
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	for _, layout := range []string{"Whole", "Split"} {
		t.Run(layout, func(t *testing.T) {
			run := workload.Contention{
				Filesystem: strings.ToLower(layout), Dir: t.TempDir(), Split: layout == "Split",
				Work: strings.Split(*contentionWork, ","), Duration: *contentionTime, Seed: rand.Uint64(),
			}
			progress, err := run.Run(t.Context(), c)
			t.Logf("rounds: %v", progress)
			if err != nil {
				logs, _ := filepath.Glob(filepath.Join(run.Dir, "*.log"))
				for _, log := range logs {
					said, _ := os.ReadFile(log)
					t.Logf("%s: %s", filepath.Base(log), said)
				}
				t.Fatal(err)
			}
			require.Len(t, progress, len(run.Work))
			for _, p := range progress {
				require.GreaterOrEqual(t, p.Least, int64(contention.MinRounds), p.Work)
			}
		})
	}
}
