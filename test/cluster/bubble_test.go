package cluster

import (
	"cmp"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

var (
	firstSeed = flag.Int("seed", 0, "the first seed of TestBubble")
	seeds     = flag.Int("seeds", 0, "how many seeds TestBubble tries; 0: up to two for each kill point")
)

// pointsVariable hands the kill points to the process of a seed.
const pointsVariable = "CAIRN_TEST_KILLPOINTS"

// TestBubble runs a cluster of nine nodes in a synctest bubble for each seed; see
// docs/internals/testing.md. Each has a process of its own.
func TestBubble(t *testing.T) {
	if points := strings.Fields(os.Getenv(pointsVariable)); len(points) > 0 {
		enterBubble(t, func(t *testing.T) { runSeed(t, *firstSeed, points) })
		return
	}
	t.Parallel()
	points, kills := killPoints(t), map[string]int{}
	killedAt := regexp.MustCompile(`loses its power at (\S+)`)
	var (
		mu       sync.Mutex
		cpu      time.Duration
		promises int
	)
	try := func(t *testing.T, seed int) {
		cmd := ownProcess("TestBubble", fmt.Sprint("-seed=", seed))
		cmd.Env = append(cmd.Env, pointsVariable+"="+strings.Join(points, " "))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s\nseed %d: %v\nschedule: %v\nrepeat: go test ./test/cluster -run TestBubble -seed %[2]d -seeds 1 -count 20 -failfast",
				out, seed, err, schedule(seed, points))
		}
		mu.Lock()
		defer mu.Unlock()
		cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		promises += strings.Count(string(out), promiseKept)
		for _, m := range killedAt.FindAllSubmatch(out, -1) {
			kills[string(m[1])]++
		}
	}
	missed := func(point string) bool {
		mu.Lock()
		defer mu.Unlock()
		return kills[point] == 0
	}
	left := make([]int, cmp.Or(*seeds, 2*len(points)))
	for i := range left {
		left[i] = *firstSeed + i
	}
	tryIf := func(wanted func(seed int) bool) {
		var running errgroup.Group
		running.SetLimit(runtime.GOMAXPROCS(0))
		var passedOver []int
		for _, seed := range left {
			if !wanted(seed) {
				passedOver = append(passedOver, seed)
				continue
			}
			running.Go(func() error {
				t.Run(fmt.Sprint(seed), func(t *testing.T) { try(t, seed) })
				return nil
			})
		}
		require.NoError(t, running.Wait())
		left = passedOver
	}
	// Each point gets one seed. The short form goes on only while a point has had no kill.
	all := *seeds > 0 || os.Getenv("TEST_CAIRN_ALL") != ""
	tryIf(func(seed int) bool { return all || seed < *firstSeed+len(points) })
	tryIf(func(seed int) bool { return missed(points[seed%len(points)]) })
	tryIf(func(int) bool { return slices.ContainsFunc(points, missed) })
	t.Logf("%v of CPU; %d promises checked; kills: %v", cpu.Round(time.Second), promises, kills)
	if (*seeds == 0 || *seeds >= 2*len(points)) && !t.Failed() {
		require.Positive(t, promises, "no promise was checked")
		require.Empty(t, slices.DeleteFunc(points, func(p string) bool { return kills[p] > 0 }),
			"no node was killed at these points: have bubble.provoke lead there")
	}
}

// killPoints returns the points that the source of the engine names, in order.
func killPoints(t *testing.T) (points []string) {
	call := regexp.MustCompile(`[kK]illpoint\.At\("([^"]+)"\)`)
	search := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" {
			return err
		}
		source, err := os.ReadFile(path)
		for _, m := range call.FindAllSubmatch(source, -1) {
			points = append(points, string(m[1]))
		}
		return err
	}
	for _, dir := range []string{"../../node", "../../fileapi/intent"} {
		require.NoError(t, filepath.WalkDir(dir, search))
	}
	require.NotEmpty(t, points)
	slices.Sort(points)
	return slices.Compact(points)
}

func runSeed(t *testing.T, seed int, points []string) {
	b := startBubble(t, seed, strings.HasPrefix(schedule(seed, points)[0].point, "reencode/"))
	if slices.ContainsFunc(schedule(seed, points), func(f fault) bool { return strings.HasPrefix(f.point, "intent/") }) {
		b.files = b.makeFilesystem()
	}
	stop := b.startClients()
	defer stop()
	for _, f := range schedule(seed, points) {
		time.Sleep(time.Second)
		b.inflict(f)
	}
	last := finaleOf(seed)
	if last != noFinale && last != recoveryWithLoss {
		b.checkPromise(last)
	}
	stop()
	b.await("all nodes serve", b.serving)
	b.await("the cluster is healthy", b.healthy)
	b.readBack()
	if b.files != nil {
		b.await("the files are checked", b.files.check)
	}
	b.await("all blobs have all their shards", b.withLive(b.whole))
	b.Advance(25 * time.Hour)
	b.await("no orphan is left", func() error {
		b.Advance(3 * time.Hour)
		return b.withLive(b.noOrphans)()
	})
	b.await("the cluster is healthy", b.healthy)
	b.await("collection has left all shards", b.withLive(b.whole))
	b.readBack()
	if last == recoveryWithLoss {
		b.recoverWithLoss()
	}
}
