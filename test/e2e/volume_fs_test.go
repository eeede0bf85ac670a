package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// A filesystem with a database on it sees nothing of the death of the volume's
// owner, of another node and of a zone but a pause.
func testFilesystemOutlivesNodes(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "ext4")
	m := mountVolume(t, balance(t, nbdAddresses(c), false), "ext4", "ext4")
	db := openSQLite(t, m.dir)
	insert := func(d time.Duration) {
		t.Helper()
		for end := time.Now().Add(d); time.Now().Before(end); {
			require.NoError(t, db.insert())
		}
	}
	insert(time.Second)
	r := &volumeRun{t: t, cluster: c}
	for _, pick := range []func(volumeInfo) []*testproc.Node{r.owner, r.holder, r.zone} {
		before := db.committed
		db.slowest = 0
		nodes := pick(volumeOf(t, c, "ext4"))
		for _, n := range nodes {
			n.Kill()
		}
		insert(4 * time.Second)
		for _, n := range nodes {
			require.NoError(t, n.Start())
		}
		require.NoError(t, c.WaitReady(t.Context()))
		_, err := c.Nodes()[0].WaitSettled(t.Context())
		require.NoError(t, err)
		t.Logf("%d nodes died: %d rows committed, the slowest in %v", len(nodes), db.committed-before, db.slowest.Round(time.Millisecond))
	}
	db.close()
	db.requireWhole()
	m.requireSound()
	m.mount()
	db.requireWhole()
	program(t, "umount", m.dir)
}

// PostgreSQL runs on XFS on a volume, stops as on a power cut, and recovers.
func testPostgres(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "xfs")
	m := mountVolume(t, balance(t, nbdAddresses(c), false), "xfs", "xfs")
	bin, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	require.NoError(t, err)
	require.NotEmpty(t, bin, "install postgresql (test/run.sh does)")
	data := filepath.Join(m.dir, "pg")
	require.NoError(t, os.Mkdir(data, 0o700))
	// The server refuses to run as root.
	const nobody = 65534
	require.NoError(t, os.Chown(data, nobody, nobody))
	require.NoError(t, os.Chmod(filepath.Dir(m.dir), 0o755))
	require.NoError(t, os.Chmod(m.dir, 0o755))
	pg := func(name string, args ...string) string {
		t.Helper()
		return program(t, "setpriv", append([]string{
			"--reuid=" + strconv.Itoa(nobody), "--regid=" + strconv.Itoa(nobody), "--clear-groups",
			"env", "--chdir=" + data, "PGHOST=" + data, "PGDATABASE=postgres", "PGUSER=nobody", "HOME=" + data, filepath.Join(bin[0], name),
		}, args...)...)
	}
	pg("initdb", "--pgdata", data, "--username=nobody", "--auth=trust", "--no-instructions")
	start := func() {
		pg("pg_ctl", "start", "--wait", "--pgdata", data, "--log", filepath.Join(data, "log"),
			"--options", "-c listen_addresses= -c unix_socket_directories="+data)
	}
	// pg_ctl returns when the pid file is gone, while the server may still have files open.
	stop := func(mode string) {
		pid, err := strconv.Atoi(program(t, "head", "-n", "1", filepath.Join(data, "postmaster.pid")))
		require.NoError(t, err)
		pg("pg_ctl", "stop", "--mode="+mode, "--pgdata", data)
		require.Eventually(t, func() bool {
			status, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "status"))
			return err != nil || bytes.Contains(status, []byte("State:\tZ"))
		}, time.Minute, 10*time.Millisecond, "the server exits")
	}
	start()
	pg("pgbench", "--initialize", "--quiet", "--scale=2")
	pg("pgbench", "--client=4", "--time=3", "--no-vacuum")
	stop("immediate")
	start()
	sums := pg("psql", "--no-align", "--tuples-only", "--command",
		"SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(delta) FROM pgbench_history)")
	require.Equal(t, "t", sums, "each transaction is there whole or not at all")
	stop("fast")
	m.requireSound()
}
