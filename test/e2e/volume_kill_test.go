package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// volumeFault is something that happens to the machines behind a volume.
type volumeFault struct {
	name string
	hold time.Duration
	// nodes are those it happens to.
	nodes func(r *volumeRun, v volumeInfo) []*testproc.Node
	pause bool // SIGSTOP instead of kill -9
	// stall bounds the time without an answered write, by the clock of a machine
	// that does nothing else; tests allow three times that.
	stall time.Duration
}

var volumeFaults = []volumeFault{
	{name: "kill the owner", hold: 4 * time.Second, nodes: (*volumeRun).owner, stall: 5 * time.Second},
	{name: "kill a holder of the journal", hold: 4 * time.Second, nodes: (*volumeRun).holder, stall: 5 * time.Second},
	{name: "pause the owner", hold: 12 * time.Second, nodes: (*volumeRun).owner, pause: true, stall: 10 * time.Second},
	{name: "kill the owner's zone", hold: 6 * time.Second, nodes: (*volumeRun).zone, stall: 10 * time.Second},
	{name: "kill all nodes at once", hold: 0, nodes: func(r *volumeRun, _ volumeInfo) []*testproc.Node { return r.cluster.Nodes() }},
}

// volumeRun is a volume under load to whose machines faults happen.
type volumeRun struct {
	t       *testing.T
	cluster *testproc.Cluster
	load    *volumeLoad
	table   strings.Builder
	rows    *tabwriter.Writer
}

const volumeName = "disk"

// Owners, holders and zones of a volume die and hang under clients that send
// again only what was not answered. Every answered write is there: after kill -9
// also those that no flush had covered, because page caches outlive processes.
func TestVolumeKill(t *testing.T) {
	r := &volumeRun{t: t, cluster: startCluster(t, testproc.Options{})}
	createVolume(t, r.cluster, volumeName)
	r.rows = tabwriter.NewWriter(&r.table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(r.rows, "fault\tlasted\twrites\tlongest gap\tslowest request")
	ctx, stop := context.WithCancel(t.Context())
	r.load = newVolumeLoad(t.Context(), volumeName, nbdAddresses(r.cluster), *seed)
	defer r.load.close()
	done := make(chan struct{})
	go func() { defer close(done); r.load.run(ctx) }()
	defer func() { stop(); <-done }()

	time.Sleep(2 * time.Second)
	for _, f := range volumeFaults {
		r.happen(f)
	}
	stop()
	<-done
	require.NoError(t, r.rows.Flush())
	t.Logf("\n%s", r.table.String())
	r.load.requireState(t, volumeName, nbdAddresses(r.cluster), r.load.state())
}

func (r *volumeRun) owner(v volumeInfo) []*testproc.Node {
	return []*testproc.Node{r.cluster.Node(v.Owner)}
}

// holder returns a node that holds the journal and does not own the volume.
func (r *volumeRun) holder(v volumeInfo) []*testproc.Node {
	i := slices.IndexFunc(v.Holders, func(n string) bool { return n != v.Owner })
	require.GreaterOrEqual(r.t, i, 0, "the journal is held by its owner alone")
	return []*testproc.Node{r.cluster.Node(v.Holders[i])}
}

func (r *volumeRun) zone(v volumeInfo) (out []*testproc.Node) {
	zone := r.cluster.Node(v.Owner).Zone
	for _, n := range r.cluster.Nodes() {
		if n.Zone == zone {
			out = append(out, n)
		}
	}
	return out
}

// happen lets a fault begin, last and end, and waits until the next one can be
// borne.
func (r *volumeRun) happen(f volumeFault) {
	r.load.acks.cut()
	nodes := f.nodes(r, volumeOf(r.t, r.cluster, volumeName))
	for _, n := range nodes {
		r.t.Logf("%s: %s: %s", time.Now().Format("15:04:05.000"), f.name, n.Name)
		if f.pause {
			require.NoError(r.t, n.Pause())
		} else {
			n.Kill()
		}
	}
	time.Sleep(f.hold) // the load goes on
	for _, n := range nodes {
		if f.pause {
			require.NoError(r.t, n.Resume())
		} else {
			require.NoError(r.t, n.Start())
		}
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), settleTime)
	defer cancel()
	require.NoError(r.t, r.cluster.WaitReady(ctx))
	_, err := r.cluster.Nodes()[0].WaitSettled(ctx)
	require.NoError(r.t, err)
	m := r.load.acks.cut()
	fmt.Fprintf(r.rows, "%s\t%v\t%d\t%v\t%v\n", f.name, f.hold, m.writes, m.gap.Round(time.Millisecond), m.slowest.Round(time.Millisecond))
	if f.stall > 0 && m.gap > 3*f.stall {
		r.t.Errorf("%s: %v without an answered write", f.name, m.gap)
	}
	r.load.requireClean(r.t)
}
