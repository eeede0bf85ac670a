package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// mapping is what `cairn volume map --json` prints.
type mapping struct {
	Name, Path, Device, Driver, State, Node string
	Host                                    string
	Nodes                                   []string
	SizeBytes                               int64 `json:"size_bytes"`
	ReadOnly                                bool  `json:"read_only"`
	PID                                     int
	Worker                                  int `json:"worker_pid"`
}

// mapHost is a host that maps volumes with an access key and no admin API.
type mapHost struct {
	t   *testing.T
	c   *testproc.Cluster
	env []string
}

func newMapHost(t *testing.T, o testproc.Options) *mapHost {
	if os.Geteuid() != 0 {
		t.Skip("block devices need root")
	}
	o.Settings = append(o.Settings, "nbd_tls: {auto: true}")
	c := startCluster(t, o)
	keys, err := c.Keys()
	require.NoError(t, err)
	return &mapHost{t, c, []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ENDPOINT_URL=" + c.Node("a1").S3, "AWS_ACCESS_KEY_ID=" + keys.AccessKey, "AWS_SECRET_ACCESS_KEY=" + keys.Secret,
	}}
}

// newVolume creates a volume whose name no other test on this host uses.
func (h *mapHost) newVolume() string {
	name := fmt.Sprintf("db-%d-%d", os.Getpid(), time.Now().UnixNano()%1e6)
	createVolume(h.t, h.c, name)
	return name
}

func (h *mapHost) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, cairnBinary, append([]string{"volume"}, args...)...)
	cmd.Env = h.env
	return cmd
}

// run runs `cairn volume` with --json, and decodes its output unless result is nil.
func (h *mapHost) run(result any, args ...string) {
	h.t.Helper()
	cmd, errw := h.command(h.t.Context(), append(args, "--json")...), &bytes.Buffer{}
	cmd.Stderr = errw
	out, err := cmd.Output()
	require.NoError(h.t, err, "%v: %s", args, errw)
	if result != nil {
		require.NoError(h.t, json.Unmarshal(out, result))
	}
}

// fails requires an exit code and a part of the message.
func (h *mapHost) fails(code int, message string, args ...string) {
	h.t.Helper()
	cmd := h.command(h.t.Context(), args...)
	out, _ := cmd.CombinedOutput()
	require.Equal(h.t, code, cmd.ProcessState.ExitCode(), "%v: %s", args, out)
	require.Contains(h.t, string(out), message)
}

func (h *mapHost) mapVolume(name string, flags ...string) (m mapping) {
	h.t.Helper()
	h.unmapAtEnd(name)
	h.run(&m, append([]string{"map", name}, flags...)...)
	return m
}

func (h *mapHost) unmapAtEnd(name string) {
	h.t.Cleanup(func() {
		_ = h.command(context.Background(), "unmap", "--force", name).Run()
		log := "/var/log/cairn/volume-" + name + ".log"
		if b, err := os.ReadFile(log); err == nil && h.t.Failed() {
			h.t.Logf("%s:\n%s", log, b)
		}
		_ = os.Remove(log)
	})
}

// mapped returns the zero value if the volume is not mapped.
func (h *mapHost) mapped(name string) mapping {
	h.t.Helper()
	var all []mapping
	h.run(&all, "mapped")
	if i := slices.IndexFunc(all, func(m mapping) bool { return m.Name == name }); i >= 0 {
		return all[i]
	}
	return mapping{}
}

func (h *mapHost) await(name, what string, is func(mapping) bool) mapping {
	h.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		m := h.mapped(name)
		if is(m) {
			return m
		}
		require.True(h.t, time.Now().Before(end), "%s: %+v", what, m)
	}
}

// node returns the node that a volume is mapped through.
func (h *mapHost) node(name string) *testproc.Node {
	h.t.Helper()
	m := h.await(name, "not connected", func(m mapping) bool { return m.State == "connected" })
	return h.c.Nodes()[slices.Index(nbdAddresses(h.c), m.Node)]
}

func (h *mapHost) mount(device string, options ...string) (dir string) {
	h.t.Helper()
	dir = h.t.TempDir()
	program(h.t, "mount", append(options, device, dir)...)
	h.t.Cleanup(func() { _ = exec.Command("umount", "--lazy", dir).Run() })
	return dir
}

// fioThrough runs fio with verification on a filesystem, over and over while the faults happen,
// and returns the longest time that a read, a write or a sync took.
func fioThrough(t *testing.T, dir string, faults func()) time.Duration {
	t.Helper()
	over := make(chan struct{})
	var longest, synced time.Duration
	var g errgroup.Group
	g.Go(func() (err error) {
		synced, err = longestSync(dir, over)
		return err
	})
	g.Go(func() error {
		for seed, last := 1, false; !last; seed++ {
			select {
			case <-over:
				last = true
			default:
			}
			out, err := exec.CommandContext(t.Context(), "fio", "--name=v", "--directory="+dir, "--ioengine=libaio", "--direct=1", "--rw=randwrite",
				"--bsrange=4k-64k", "--iodepth=8", "--size=4m", "--rate_iops=100", "--fsync=32", "--verify=crc32c", "--verify_backlog=64",
				"--verify_fatal=1", "--verify_state_save=0", "--output-format=json", fmt.Sprint("--randseed=", seed)).CombinedOutput()
			type latencies struct {
				Latency struct{ Max time.Duration } `json:"lat_ns"`
			}
			var report struct {
				Jobs []struct{ Read, Write latencies }
			}
			if err == nil {
				err = json.Unmarshal(out[max(bytes.IndexByte(out, '{'), 0):], &report)
			}
			if err != nil {
				return fmt.Errorf("fio: %w\n%s", err, out)
			}
			j := report.Jobs[0]
			longest = max(longest, j.Read.Latency.Max, j.Write.Latency.Max)
		}
		return nil
	})
	faults()
	close(over)
	require.NoError(t, g.Wait())
	return max(longest, synced)
}

// longestSync writes and syncs a block again and again until over is closed, and returns the longest
// time that this took. fio cannot measure it: with libaio, version 3.33 times a sync from the start
// of an earlier request, or from the host's boot.
func longestSync(dir string, over <-chan struct{}) (longest time.Duration, err error) {
	f, err := os.Create(filepath.Join(dir, "synced"))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	block := make([]byte, 4096)
	for {
		start := time.Now()
		if _, err := f.WriteAt(block, 0); err != nil {
			return 0, err
		}
		if err := f.Sync(); err != nil {
			return 0, err
		}
		longest = max(longest, time.Since(start))
		select {
		case <-over:
			return longest, nil
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// inTurn takes every node down and starts it again, always the one that the volume is mapped
// through if that has not had its turn.
func (h *mapHost) inTurn(name, dir string, down func(*testproc.Node)) {
	h.t.Helper()
	for left := slices.Clone(h.c.Nodes()); len(left) > 0; {
		i := max(slices.Index(left, h.node(name)), 0)
		n := left[i]
		left = slices.Delete(left, i, i+1)
		down(n)
		h.write(dir, "without-"+n.Name)
		require.NoError(h.t, n.Start())
		require.NoError(h.t, n.WaitReady(h.t.Context()))
	}
}

// write stores a file that contains its name, and syncs it.
func (h *mapHost) write(dir, name string) {
	h.t.Helper()
	f, err := os.Create(filepath.Join(dir, name))
	require.NoError(h.t, err)
	defer f.Close()
	_, err = f.WriteString(name)
	require.NoError(h.t, err)
	require.NoError(h.t, f.Sync())
}

func (h *mapHost) requireWritten(dir, name string) {
	h.t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(h.t, err)
	require.Equal(h.t, name, string(b))
}

// ext4 on a mapped volume sees no error while each node is killed and one hangs. Outside the
// host's network namespace the kernel offers no NBD, so this is the loop device.
func TestVolumeMap(t *testing.T) {
	t.Parallel() // it waits more than it works
	h := newMapHost(t, testproc.Options{Zones: 3, Nodes: 1})
	a1, name := h.c.Node("a1"), h.newVolume()
	h.fails(4, "not found", "map", "no-"+name)
	h.fails(4, "cairn volume mapped", "unmap", name)
	h.fails(2, "is not VOLUME", "map", "../"+name)

	m := h.mapVolume(name)
	require.Equal(t, "/dev/disk/by-id/cairn-"+name, m.Path)
	require.ElementsMatch(t, nbdAddresses(h.c), m.Nodes)
	again := h.mapVolume(name, "--admin", a1.Dir)
	require.Equal(t, []any{m.Device, m.PID}, []any{again.Device, again.PID})
	h.fails(5, "other options", "map", name, "--read-only")

	program(t, "mkfs.ext4", "-q", m.Path)
	dir := h.mount(m.Path, "-o", "noinit_itable")
	h.fails(5, "mounted on "+dir, "unmap", name)
	longest := fioThrough(t, dir, func() {
		h.inTurn(name, dir, (*testproc.Node).Kill)
		silent := h.node(name)
		require.NoError(t, silent.Pause())
		h.write(dir, "silent")
		require.NoError(t, silent.Resume())
	})
	t.Logf("%s device: the longest request took %v", m.Driver, longest)

	cairnJSON(t, a1, &volumeInfo{}, "volume", "resize", name, "5GiB")
	h.await(name, "not resized", func(m mapping) bool { return m.SizeBytes == 5<<30 })
	program(t, "fstrim", dir)
	program(t, "umount", dir)
	program(t, "e2fsck", "-f", "-n", m.Path)
	program(t, "dd", "if=/dev/zero", "of="+m.Path, "bs=1M", "seek=5119", "count=1", "oflag=direct")
	h.run(nil, "unmap", m.Device)
	require.NoFileExists(t, m.Path)
	require.Zero(t, h.mapped(name))

	cairnJSON(t, a1, &volumeInfo{}, "volume", "snapshot", name, "--name", "then")
	h.env = h.env[:3] // the node's directory has all that is needed
	snapshot := h.mapVolume(name+"@then", "--admin", a1.Dir)
	require.True(t, snapshot.ReadOnly)
	dir = h.mount(snapshot.Path, "-o", "ro")
	for _, file := range []string{"without-a1", "without-b1", "without-c1", "silent"} {
		h.requireWritten(dir, file)
	}
	require.Error(t, exec.Command("dd", "if=/dev/zero", "of="+snapshot.Path, "count=1", "oflag=direct").Run())
}

// The foreground process behaves as its systemd unit needs: it waits for the cluster, reports
// when it is ready, replaces a worker that dies, and outlasts the filesystem when it is stopped.
func TestVolumeMapService(t *testing.T) {
	t.Parallel()
	h := newMapHost(t, testproc.Options{Zones: 1, Nodes: 1})
	name := h.newVolume()
	require.NoError(t, h.c.Stop())
	h.fails(3, "connection refused", "map", name)

	socket := fmt.Sprintf("@cairn-notify-%s", name)
	systemd, err := net.ListenPacket("unixgram", socket)
	require.NoError(t, err)
	defer systemd.Close()
	h.unmapAtEnd(name)
	unit := h.command(context.Background(), "map", name, "--foreground", "--wait", "--driver", "loop")
	unit.Env, unit.Stderr = append(unit.Env, "NOTIFY_SOCKET="+socket), t.Output()
	require.NoError(t, unit.Start())
	require.NoError(t, h.c.StartAll(t.Context()))
	require.NoError(t, systemd.SetReadDeadline(time.Now().Add(time.Minute)))
	state := make([]byte, 100)
	n, _, err := systemd.ReadFrom(state)
	require.NoError(t, err)
	require.Equal(t, "READY=1", string(state[:n]))
	first := h.mapped(name)
	program(t, "mkfs.ext4", "-q", first.Path)

	require.NoError(t, syscall.Kill(first.Worker, syscall.SIGKILL))
	h.await(name, "no new worker", func(m mapping) bool {
		_, err := os.Stat(first.Path)
		return m.State == "connected" && m.Worker != first.Worker && err == nil
	})
	dir := h.mount(first.Path, "-o", "noinit_itable")
	require.NoError(t, unit.Process.Signal(syscall.SIGTERM))
	time.Sleep(500 * time.Millisecond)
	h.write(dir, "stopping")
	program(t, "umount", dir)
	require.NoError(t, unit.Wait())
	require.NoFileExists(t, first.Path)

	// A loop device does not survive its processes, and is replaced only once it is unmounted.
	m := h.mapVolume(name, "--driver", "loop")
	dir = h.mount(m.Path, "-o", "noinit_itable")
	require.NoError(t, syscall.Kill(m.PID, syscall.SIGKILL))
	h.await(name, "not stopped", func(m mapping) bool { return m.State == "stopped" })
	h.fails(5, "mounted on "+dir, "map", name)
	program(t, "umount", dir)
	h.requireWritten(h.mount(h.mapVolume(name).Path, "-o", "noinit_itable"), "stopping")
}

// A rolling restart, a partition and a power failure of the whole cluster cost no error and no
// write that has completed, flushed or not.
func TestVolumeMapFaults(t *testing.T) {
	if !*long {
		t.Skip("takes minutes, and measures stalls: -long")
	}
	h := newMapHost(t, testproc.Options{Power: true, Network: true})
	name := h.newVolume()
	m := h.mapVolume(name)
	program(t, "mkfs.ext4", "-q", m.Path)
	dir := h.mount(m.Path, "-o", "noinit_itable")
	measure := func(what string, faults func()) time.Duration {
		longest := fioThrough(t, dir, faults)
		t.Logf("%s: the longest request took %v", what, longest)
		return longest
	}
	rolling := measure("SIGTERM", func() { h.inTurn(name, dir, func(n *testproc.Node) { require.NoError(t, n.Stop()) }) })
	measure("SIGKILL", func() { h.inTurn(name, dir, (*testproc.Node).Kill) })
	measure("partition", func() {
		n := h.node(name)
		host, _, _ := strings.Cut(n.NBD, ":")
		program(t, "ip", "rule", "add", "to", host, "blackhole")
		h.write(dir, "partition")
		time.Sleep(3 * time.Second) // fio overwrites what the node was sent
		program(t, "ip", "rule", "del", "to", host, "blackhole")
		time.Sleep(3 * time.Second)
	})
	measure("power failure", func() {
		time.Sleep(time.Second)
		require.NoError(t, h.c.LosePower())
		require.NoError(t, h.c.PowerOn(t.Context()))
		h.write(dir, "power")
	})
	program(t, "umount", dir)
	program(t, "e2fsck", "-f", "-n", m.Path)
	require.Less(t, rolling, 2*time.Second)
}

// A host with only a saved login maps a volume. The mapping outlives the cluster's CA, the node
// that the login names, and the access key.
func TestVolumeMapLogin(t *testing.T) {
	t.Parallel()
	h := newMapHost(t, testproc.Options{Zones: 3, Nodes: 1})
	name, root := h.newVolume(), rootCaller(t, h.c)
	var ca client.CA
	cairnJSON(t, h.c.Node("a1"), &ca, "ca", "show")
	h.env = h.env[:3]
	cli := &tool{path: cairnBinary, env: h.env}
	keyOf := func(key aws.Credentials) []string {
		return []string{"AWS_ACCESS_KEY_ID=" + key.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + key.SecretAccessKey}
	}
	url := func(node string) string { return operator{cluster: h.c}.url(t, node) }
	allow := func(policy string) {
		root.query("iam", "AttachUserPolicy", "UserName", "db", "PolicyArn", "arn:aws:iam::aws:policy/"+policy).ok()
	}
	first := root.newUser("db")
	allow("CairnReadOnlyAccess")
	cli.with(keyOf(first)...).run(t, "login", url("a1"), "--name", "prod", "--fingerprint", ca.Fingerprint)
	h.unmapAtEnd(name)
	h.fails(6, "CairnVolumeClientReadWriteAccess", "map", name)
	allow("CairnVolumeClientReadWriteAccess")
	cairnJSON(t, h.c.Node("a1"), &client.CA{}, "ca", "rotate")
	m := h.mapVolume(name, "--driver", "loop")
	write := func() {
		program(t, "dd", "if=/dev/urandom", "of="+m.Path, "bs=4k", "count=1", "oflag=direct")
	}
	write()

	second := root.query("iam", "CreateAccessKey", "UserName", "db")
	key := keyOf(aws.Credentials{AccessKeyID: second.field("AccessKeyId"), SecretAccessKey: second.field("SecretAccessKey")})
	cli.with(key...).run(t, "login", url("a1"), "--name", "prod", "--fingerprint", ca.Fingerprint)
	root.query("iam", "DeleteAccessKey", "UserName", "db", "AccessKeyId", first.AccessKeyID).ok()
	time.Sleep(2 * time.Second) // until every node rejects the certificate
	h.c.Node("a1").Kill()
	write()

	require.NoError(t, syscall.Kill(m.Worker, syscall.SIGKILL))
	h.await(name, "no new worker", func(now mapping) bool {
		_, err := os.Stat(m.Path)
		return now.State == "connected" && now.Worker != m.Worker && err == nil
	})
	write()
	h.run(nil, "unmap", name)

	// The environment file of the systemd unit needs no home directory.
	h.env = append(key, h.env[0], h.env[2], "CAIRN_ADMIN="+url("b1"), "CAIRN_ADMIN_FINGERPRINT="+ca.Fingerprint)
	m = h.mapVolume(name)
	write()
}
