package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

var (
	chaosTime = flag.Duration("chaos", 0, "let faults happen by chance for this long, instead of one of each kind")
	seed      = flag.Uint64("seed", 0, "order of the faults of -chaos; 0: by the clock")
)

// Deadlines of what a cluster does by itself after a fault, on a busy machine.
const (
	settleTime = 60 * time.Second
	cleanTime  = 90 * time.Second
)

// chaosLoad is what clients do while faults happen, and what came of it.
type chaosLoad interface {
	// run works until ctx ends, and finishes what has begun.
	run(ctx context.Context)
	// cut returns what was measured since the last cut.
	cut() measured
	// maxStall is how long the death or the hanging of a node that leads may leave it
	// without an acknowledgement.
	maxStall(hangs bool) time.Duration
	// excuse lets what begins before t fail.
	excuse(t time.Time)
	// trouble returns what went wrong so far, and forgets it.
	trouble() []string
	// readAll reads everything back, when nothing runs any more, and returns how much it was.
	readAll(ctx context.Context) int
}

// chaosRun is a cluster under load to which faults happen.
type chaosRun struct {
	t       *testing.T
	cluster *testproc.Cluster
	load    chaosLoad
	seed    uint64
	rng     *rand.Rand
	table   strings.Builder
	rows    *tabwriter.Writer
}

// Processes die and hang under load, alone, by zones, and more than may be borne
// for going on. Nothing acknowledged is lost or reads as anything else, no
// request fails that its client's retries could save, leaders are replaced at
// once, and the cluster becomes clean by itself.
// It proves S3-03.
func TestKill(t *testing.T) {
	r := newChaosRun(t, startCluster(t, chaosOptions()))
	space := rate.Inf
	if *chaosTime > 0 {
		space = chaosBytes
	}
	interval := 100 * time.Millisecond
	if *long || *chaosTime > 0 {
		interval = time.Millisecond
	}
	load := newLoad(newBalanced(t, r.cluster), r.seed, space, interval)
	require.NoError(t, createChaosBuckets(t.Context(), load.client))
	r.bear(load, faults)
	took := waitClean(t, r.cluster.Node("a1"), cleanTime)
	r.readBack("everything is up")
	r.oneZoneDown()
	require.NoError(t, r.rows.Flush())
	t.Logf("clean %v after the load had ended; %d requests failed while there was no quorum\n%s",
		took.Round(10*time.Millisecond), load.excuses, r.table.String())
}

// chaosOptions are those of a cluster to which faults may happen by chance.
func chaosOptions() (o testproc.Options) {
	if *chaosTime > 0 {
		o.Settings = []string{"down_out: 20s"} // so that long faults have shards rebuilt
	}
	return o
}

func newChaosRun(t *testing.T, c *testproc.Cluster) *chaosRun {
	s := *seed
	if s == 0 && *chaosTime > 0 {
		s = uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", s)
	r := &chaosRun{t: t, cluster: c, seed: s, rng: rand.New(rand.NewPCG(s, 0))}
	r.rows = tabwriter.NewWriter(&r.table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(r.rows, "fault\tlasted\twrites\tretries\tlongest gap\tof\tslowest write\tsettled after")
	return r
}

// bear has a load go on while each of the faults happens, or faults by chance.
func (r *chaosRun) bear(load chaosLoad, each []fault) {
	r.load = load
	ctx, stop := context.WithCancel(r.t.Context())
	done := make(chan struct{})
	go func() { defer close(done); load.run(ctx) }()
	defer func() { stop(); <-done }()
	if *chaosTime > 0 {
		r.byChance(*chaosTime)
		return
	}
	for _, f := range each {
		r.happen(f, f.hold)
	}
}

// byChance lets faults happen in any order until the time is over.
func (r *chaosRun) byChance(total time.Duration) {
	for end := time.Now().Add(total); time.Now().Before(end); {
		f := faults[r.rng.IntN(len(faults))]
		hold := f.hold/2 + time.Duration(r.rng.Int64N(int64(5*f.hold)))
		r.happen(f, min(hold, time.Minute))
	}
}

// happen lets a fault begin, last and end, and waits until metadata bears the
// next one.
func (r *chaosRun) happen(f fault, hold time.Duration) {
	if f.whole {
		waitClean(r.t, r.cluster.Nodes()[0], cleanTime)
	}
	r.t.Logf("%s: %s, for %v", time.Now().Format("15:04:05.000"), f.name, hold)
	r.load.cut()
	if f.excused {
		r.load.excuse(time.Now().Add(time.Hour))
	}
	end, err := f.begin(r.t.Context(), r)
	require.NoError(r.t, err)
	time.Sleep(hold) // the load goes on
	require.NoError(r.t, end())
	ctx, cancel := context.WithTimeout(r.t.Context(), settleTime)
	defer cancel()
	require.NoError(r.t, r.cluster.WaitReady(ctx))
	settled, err := r.cluster.Nodes()[0].WaitSettled(ctx)
	require.NoError(r.t, err)
	m := r.load.cut()
	if f.excused {
		r.load.excuse(time.Now())
	}
	fmt.Fprintf(r.rows, "%s\t%v\t%d\t%d\t%v\t%s\t%v\t%v\n", f.name, hold, m.writes, m.retries,
		m.gap.Round(time.Millisecond), m.silent, m.slowest.Round(time.Millisecond), settled.Round(time.Millisecond))
	if f.bounded && m.gap > r.load.maxStall(f.hangs) {
		r.t.Errorf("%s: %v without an acknowledgement of %s", f.name, m.gap, m.silent)
	}
	r.check(f.name)
}

// check reports what went wrong since the last time.
func (r *chaosRun) check(when string) {
	r.t.Helper()
	for _, f := range r.load.trouble() {
		r.t.Errorf("%s: %s", when, f)
	}
}

// readBack reads all that was ever written.
func (r *chaosRun) readBack(when string) {
	r.t.Helper()
	began := time.Now()
	n := r.load.readAll(r.t.Context())
	r.t.Logf("%d read back while %s in %v", n, when, time.Since(began).Round(10*time.Millisecond))
	r.check("read back while " + when)
}

// oneZoneDown reads everything from two zones: a shard that is owed and forgotten
// would be missed now.
func (r *chaosRun) oneZoneDown() {
	zone, _ := r.zone()
	r.kill(zone...)
	r.readBack("zone " + zone[0].Zone + " is down")
}
