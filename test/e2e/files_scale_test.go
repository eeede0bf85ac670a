package e2e

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/loadgen"
	"github.com/cairn-storage/cairn/remote"
)

var (
	mountCount = flag.Int("mounts", 30, "how many mounts TestManyMounts has")
	entryCount = flag.Int("entries", 10_000, "how many entries the directory of TestLargeDirectory has")
)

// TestManyMounts has all mounts append to one file, before and after the death of a zone
// that a third of them speak to. No call fails, no session ends, and each line is there once.
func TestManyMounts(t *testing.T) {
	c := startCluster(t, testproc.Options{})
	fs := newSharedFS(t, c)
	mounts, started := make([]*mount.FS, *mountCount), time.Now()
	all := func(what string, f func(i int) error) {
		var g errgroup.Group
		g.SetLimit(64)
		began := time.Now()
		for i := range mounts {
			g.Go(func() error { return f(i) })
		}
		require.NoError(t, g.Wait(), what)
		t.Logf("%d mounts %s in %v", len(mounts), what, time.Since(began).Round(time.Millisecond))
	}
	sessions := make([]machine.SessionID, len(mounts))
	all("begin", func(i int) (err error) {
		if mounts[i], err = fs.mount(t, i); err == nil {
			sessions[i] = mounts[i].Session()
		}
		return err
	})

	all("append", func(i int) error { return appendLine(t.Context(), mounts[i], fmt.Sprint("before-", i)) })
	for i, m := range mounts {
		// A mount that waits long for its session begins without one, and has it by its first change.
		sessions[i] = cmp.Or(sessions[i], m.Session())
		require.NotZero(t, sessions[i])
	}
	signIns := func() (n float64) {
		for _, name := range []string{"b1", "b2", "c1", "c2"} {
			n += signInsAt(t, c.Node(name))
		}
		return n
	}
	if *mountCount >= 1000 {
		logIdleCPU(t, c, len(mounts))
		time.Sleep(140 * time.Second) // until they have returned their unused leases
		logIdleCPU(t, c, len(mounts))
	}
	began, before := time.Now(), signIns()
	c.Node("a1").Kill()
	c.Node("a2").Kill()
	all("append without zone a", func(i int) error { return appendLine(t.Context(), mounts[i], fmt.Sprint("after-", i)) })
	// A token lasts minutes, and holds at every node.
	renewals := float64(len(mounts)) * max(time.Since(started)-2*time.Minute, 0).Seconds() / 30
	t.Logf("%.0f sign-ins in %v", signIns()-before, time.Since(began).Round(time.Second))
	require.LessOrEqual(t, signIns()-before, min(renewals, float64(len(mounts))))

	var want []string
	for i, m := range mounts {
		require.Equal(t, sessions[i], m.Session(), "session of mount %d", i)
		want = append(want, fmt.Sprint("before-", i), fmt.Sprint("after-", i))
	}
	require.ElementsMatch(t, want, appendedLines(t, mounts[0]))
	logPeakRSS(t, c.Node("b1"))
	all("end", func(i int) error { return mounts[i].Close(t.Context()) })
}

// TestLargeDirectory fills one directory. A mount lists each name once and in order, and
// another can look up and remove any. There is one node: replicas would repeat its work.
func TestLargeDirectory(t *testing.T) {
	ctx, c := t.Context(), startCluster(t, testproc.Options{Zones: 1, Nodes: 1})
	fs := newSharedFS(t, c)
	began := time.Now()
	done := func(n int, what string) {
		t.Logf("%d %s in %v", n, what, time.Since(began).Round(time.Millisecond))
		began = time.Now()
	}
	fs.fill(t, *entryCount)
	done(*entryCount, "files made")

	m, err := fs.mount(t, 0)
	require.NoError(t, err)
	listed := 0
	for page, after := new(machine.Entries), uint64(0); !page.End; {
		page, err = m.Entries(ctx, machine.Root, after, machine.MaxPage, false)
		require.NoError(t, err)
		for _, e := range page.List {
			require.Equal(t, entryName(listed), e.Name)
			listed, after = listed+1, e.Cookie
		}
	}
	require.Equal(t, *entryCount, listed)
	require.NoError(t, m.Close(ctx))
	done(listed, "entries listed")

	m, err = fs.mount(t, 0) // who has listed takes leases on a whole page with each name
	require.NoError(t, err)
	some := rand.Perm(listed)[:min(listed, 200)]
	for _, i := range some {
		_, err := m.Lookup(ctx, &machine.Caller{}, machine.Root, entryName(i))
		require.NoError(t, err)
		_, err = m.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: entryName(i)})
		require.NoError(t, err)
	}
	require.NoError(t, m.Close(ctx))
	done(len(some), "random names looked up and removed")
	logPeakRSS(t, c.Node("a1"))
}

func entryName(i int) string { return fmt.Sprint("entry-", i) }

// sharedFS makes mounts that have all but FUSE, their own connections too, so that
// thousands fit into one process.
type sharedFS struct{ config remote.ClientConfig }

func newSharedFS(t *testing.T, c *testproc.Cluster) sharedFS {
	_, err := c.Node("a1").Cairn(t.Context(), "fs", "create", filesystem)
	require.NoError(t, err)
	fs := locateFilesystem(t, c)
	ca, err := hex.DecodeString(fs.Fingerprint)
	require.NoError(t, err)
	keys, err := c.Keys()
	require.NoError(t, err)
	return sharedFS{remote.ClientConfig{
		Nodes: fs.Addresses, CA: ca, Filesystem: filesystem,
		Service: guard.Login{Region: fs.Region, Key: sigv4.AccessKey{ID: keys.AccessKey, Secret: keys.Secret}},
	}}
}

// connect is told of the i-th node only. Its connections end with the test.
func (fs sharedFS) connect(t *testing.T, i int) (*remote.Client, error) {
	cfg := fs.config
	cfg.Nodes = []string{cfg.Nodes[i%len(cfg.Nodes)]}
	st, err := remote.Open(t.Context(), cfg)
	if err == nil {
		t.Cleanup(st.Close)
	}
	return st, err
}

func (fs sharedFS) mount(t *testing.T, i int) (*mount.FS, error) {
	st, err := fs.connect(t, i)
	if err != nil {
		return nil, err
	}
	return mount.Open(t.Context(), mount.Config{Store: st, FS: st.NS(), Host: fmt.Sprint(i), Logger: slog.New(slog.DiscardHandler)})
}

// fill makes n files in the root, with the batches of a mount that writes behind.
func (fs sharedFS) fill(t *testing.T, n int) {
	st, err := fs.connect(t, 0)
	require.NoError(t, err)
	rows := machine.NewClient(st, st.NS())
	s, err := rows.OpenSession(t.Context(), &machine.OpenSession{Host: "filler", Lease: machine.MaxLease})
	require.NoError(t, err)
	for first := 0; first < n; first += machine.MaxBatch {
		b := &machine.Batch{Session: s.Session}
		for i := first; i < min(n, first+machine.MaxBatch); i++ {
			b.Parts = append(b.Parts, machine.Part{Command: &machine.Make{Dir: machine.Root, Name: entryName(i), Type: machine.TypeFile}})
		}
		err := rows.Do(t.Context(), machine.Root, machine.OpBatch, b, &machine.Batched{})
		require.NoError(t, err)
	}
}

func openLines(ctx context.Context, m *mount.FS) (mount.File, error) {
	x := &machine.Make{Dir: machine.Root, Name: "lines", Type: machine.TypeFile, Mode: 0o666}
	_, f, err := m.Create(ctx, x, unix.O_RDWR|unix.O_APPEND)
	return f, err
}

func appendLine(ctx context.Context, m *mount.FS, line string) error {
	f, err := openLines(ctx, m)
	if err != nil {
		return err
	}
	_, err = f.Write(ctx, []byte(line+"\n"), -1)
	return errors.Join(err, f.Sync(ctx), f.Close())
}

func appendedLines(t *testing.T, m *mount.FS) []string {
	f, err := openLines(t.Context(), m)
	require.NoError(t, err)
	defer f.Close()
	b := make([]byte, 1<<20)
	n, err := f.Read(t.Context(), b, 0)
	require.NoError(t, err)
	return strings.Fields(string(b[:n]))
}

func logPeakRSS(t *testing.T, n *testproc.Node) {
	rss, err := n.PeakRSS()
	require.NoError(t, err)
	t.Logf("%s had %d MiB resident at most", n.Name, rss>>20)
}

// logIdleCPU tells what the nodes spend on mounts that do nothing.
func logIdleCPU(t *testing.T, c *testproc.Cluster, mounts int) {
	const period = 10 * time.Second
	var pids []int
	for _, n := range c.Nodes() {
		pids = append(pids, n.PID())
	}
	before, err := loadgen.ProcessUsage(pids...)
	require.NoError(t, err)
	time.Sleep(period)
	after, err := loadgen.ProcessUsage(pids...)
	require.NoError(t, err)
	t.Logf("with %d idle mounts the nodes use %.0f %% of a core", mounts, 100*float64(after.CPU-before.CPU)/float64(period))
}

func signInsAt(t *testing.T, n *testproc.Node) float64 {
	admin, err := n.AdminClient()
	require.NoError(t, err)
	metrics, err := admin.Metrics(t.Context())
	require.NoError(t, err)
	found := regexp.MustCompile(`cairn_files_call_seconds_count\{call="session".*\} (\d+)`).FindSubmatch(metrics)
	require.NotNil(t, found)
	count, err := strconv.ParseFloat(string(found[1]), 64)
	require.NoError(t, err)
	return count
}
