package e2e

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

var (
	nfsGuest  = flag.Bool("nfs-guest", false, "run TestNFSGuest")
	nfsFaults = flag.String("nfs-faults", "none,frozen,killed,partitioned,zone-killed", "the faults of TestNFSGuest")
)

// The checker's logs need an O_APPEND that is atomic, and a size that is current without a new open. Its
// trees need the admin API.
var nfsWork = flag.String("nfs-work", "flock-write,posix-write,ofd-mmap,flock-file,queue", "the kinds of work of TestNFSGuest")

// startHAProxy runs the configuration that ships, for the nodes of a cluster.
func startHAProxy(t *testing.T, c *testproc.Cluster) {
	config := regexp.MustCompile(`(?m)^ +server .*\n`).ReplaceAllString(textOf(t, "../../deploy/haproxy-nfs.cfg"), "")
	config = strings.Replace(config, "bind :2049", "bind 127.0.0.1:2049", 1)
	for _, n := range c.Nodes() {
		config += fmt.Sprintf("    server %s %s\n", n.Name, n.NFS)
	}
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	background(t, "haproxy", "-db", "-n", "100", "-f", file)
}

// servingNode returns the node with the NFS connection that has carried more than a health check.
func servingNode(t *testing.T, c *testproc.Cluster) *testproc.Node {
	busy := regexp.MustCompile(`bytes_sent:\d{4}`)
	for range 300 {
		for _, n := range c.Nodes() {
			if busy.MatchString(program(t, "ss", "-Htni", "state", "established", "dst", n.NFS)) {
				return n
			}
		}
		time.Sleep(200 * time.Millisecond)
	}
	require.FailNow(t, "no node serves the guest")
	return nil
}

// wholeZone returns the fault for all nodes of a node's zone.
func (f nodeFault) wholeZone(c *testproc.Cluster) nodeFault {
	each := func(do func(*testproc.Node) error) func(*testproc.Node) error {
		return func(n *testproc.Node) (err error) {
			for _, other := range c.Nodes() {
				if other.Zone == n.Zone {
					err = errors.Join(err, do(other))
				}
			}
			return err
		}
	}
	return nodeFault{"zone-" + f.name, each(f.inject), each(f.heal)}
}

// chosenFaults returns those of -nfs-faults.
func chosenFaults(t *testing.T, c *testproc.Cluster) (chosen []nodeFault) {
	nothing := func(*testproc.Node) error { return nil }
	all := nodeFaults(t, c)
	all = append(all, all[1].wholeZone(c), nodeFault{"none", nothing, nothing})
	for name := range strings.SplitSeq(*nfsFaults, ",") {
		i := slices.IndexFunc(all, func(f nodeFault) bool { return f.name == name })
		require.NotEqual(t, -1, i, "there is no fault %q", name)
		chosen = append(chosen, all[i])
	}
	return chosen
}

// Linux mounts through HAProxy. While the serving node fails and returns, the checker runs on two NFS mounts and a
// FUSE mount, and a third NFS mount has rsync, git, SQLite and, if it is installed, fsx.
func TestNFSGuest(t *testing.T) {
	if !*nfsGuest {
		t.Skip("it needs a core for ten minutes: -nfs-guest")
	}
	c := startCluster(t, testproc.Options{Network: true, Settings: []string{"nfs_proxies: [10.0.0.0/16]"}})
	require.NoError(t, workload.ExportOverNFS(t.Context(), c, "home"))
	startHAProxy(t, c)
	faults := chosenFaults(t, c)
	g := startNFSGuest(t, c, faults)
	g.wait("names passed")
	for _, fault := range faults {
		g.wait("all are working")
		victim := servingNode(t, c)
		t.Logf("%s: %s", victim.Name, fault.name)
		require.NoError(t, fault.inject(victim))
		g.skip()
		for range 20 {
			g.wait("tick")
		}
		require.NoError(t, fault.heal(victim))
		g.wait("is the longest pause")
		t.Log(g.seen[len(g.seen)-1])
		g.wait("checked " + fault.name)
		_, err := victim.WaitSettled(t.Context())
		require.NoError(t, err)
		_, err = victim.Cairn(t.Context(), "fs", "snapshot", "home", "--name", "healed-"+fault.name) // the guest waits for it
		require.NoError(t, err)
	}
	g.wait("all done")
	t.Log(strings.Join(slices.DeleteFunc(g.seen, func(line string) bool { return line == "tick" }), "\n"))
}

func startNFSGuest(t *testing.T, c *testproc.Cluster, faults []nodeFault) *guest {
	bin := t.TempDir()
	require.NoError(t, os.Symlink(cairnBinary, filepath.Join(bin, "cairn")))
	program(t, "go", "build", "-o", bin, "./testdata/nfs/checker")
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	keys, err := c.Keys()
	require.NoError(t, err)
	api, err := c.Nodes()[0].AdminClient()
	require.NoError(t, err)
	f, err := api.GetFilesystem(t.Context(), "home")
	require.NoError(t, err)
	var runs []string
	for _, fault := range faults {
		runs = append(runs, fault.name)
	}
	script := fmt.Sprintf("export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s FUSE='--fingerprint %s --server %s' WORK=%s RUNS='%s'\n%s",
		keys.AccessKey, keys.Secret, f.Fingerprint, strings.Join(f.Addresses, " --server "), *nfsWork, strings.Join(runs, " "), textOf(t, "testdata/nfs/guest.sh"))
	programs := []string{"cairn", "checker", "mount.nfs", "rsync", "git", "sqlite3", "flock"}
	if _, err := exec.LookPath("fsx"); err == nil {
		programs = append(programs, "fsx")
	}
	// The nodes' subnets begin at 10.0.0.0, so the guest needs another than QEMU's default.
	return startGuest(t, script, programs, []string{"virtio_pci", "virtio_net", "nfsv4", "fuse"},
		"-m", "1536", "-nic", "user,model=virtio-net-pci,net=192.168.76.0/24")
}
