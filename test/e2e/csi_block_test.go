package e2e

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// byID returns the claim with its volume's ID as the handle. Devices are named after the handle, and
// two nodes on one machine need two names.
func (c *csiCluster) byID(t *testing.T, x *claim) *claim {
	v, err := c.admin.GetVolume(t.Context(), x.name)
	require.NoError(t, err)
	other := *x
	other.id = "block/" + v.ID
	return &other
}

func (u *use) mapping(t *testing.T) mapping {
	return (&mapHost{t: t}).mapped(strings.TrimPrefix(u.id, "block/"))
}

func (u *use) health(t *testing.T) (reason string) {
	resp, err := u.node.NodeGetVolumeHealth(t.Context(), &spec.NodeGetVolumeHealthRequest{VolumeId: u.id, VolumePublishPath: u.path})
	require.NoError(t, err)
	for _, h := range resp.GetVolumeHealth().GetHealthStatuses() {
		reason += h.GetReason()
	}
	return reason
}

// writeSector writes a device at 900 MiB, past the page cache.
func writeSector(ctx context.Context, device, text string) error {
	dd := exec.CommandContext(ctx, "dd", "of="+device, "bs=4096", "seek=230400", "conv=sync,notrunc", "oflag=direct", "status=none")
	dd.Stdin = strings.NewReader(text)
	return dd.Run()
}

func readSector(t *testing.T, device string) string {
	return strings.TrimRight(program(t, "dd", "if="+device, "bs=4096", "skip=230400", "count=1", "iflag=direct", "status=none"), "\x00")
}

// replaceProgram puts a shell script in the place of a program, which the script finds at $real.
func replaceProgram(t *testing.T, path, script string) (restore func()) {
	own, _ := os.Readlink("/proc/self/ns/mnt")
	if parent, _ := os.Readlink("/proc/1/ns/mnt"); own == parent {
		t.Skip("replacing a program needs a mount namespace; see test/isolate.sh")
	}
	dir := t.TempDir()
	binary, err := os.ReadFile(path)
	require.NoError(t, err)
	moved := filepath.Join(dir, filepath.Base(path))
	require.NoError(t, os.WriteFile(moved, binary, 0o700))
	require.NoError(t, os.WriteFile(dir+"/script", []byte("#!/bin/sh\nreal="+moved+"\n"+script), 0o700))
	require.NoError(t, syscall.Mount(dir+"/script", path, "", syscall.MS_BIND, ""))
	return func() { require.NoError(t, syscall.Unmount(path, 0)) }
}

// failMkfs tries to start a pod with an mkfs that does all but write the superblock.
func failMkfs(t *testing.T, u *use, fsType string) {
	restore := replaceProgram(t, "/sbin/mkfs."+fsType, `$real "$@"; for a; do [ -b "$a" ] && dd if=/dev/zero of="$a" bs=4096 count=1 conv=fsync; done; kill -9 $$`)
	err := u.begin(t.Context())
	restore()
	requireCode(t, err, codes.Internal, "mkfs."+fsType)
}

func requireGroupMayWrite(t *testing.T, gid uint32, paths ...string) {
	t.Helper()
	for _, path := range paths {
		var st syscall.Stat_t
		require.NoError(t, syscall.Stat(path, &st))
		require.Equal(t, gid, st.Gid, path)
		require.EqualValues(t, 0o060, st.Mode&0o060, path)
	}
}

// takenOver starts a pod whose volume a lost node holds, whose last probe may still be on its way.
func (u *use) takenOver(t *testing.T) *use {
	t.Helper()
	require.NoError(t, repeatOn(func() error { return u.begin(t.Context()) }, codes.FailedPrecondition))
	return u
}

// checkTakeoverTime holds a takeover to its target with -long; on a busy host the time says nothing.
// TestWhenAHolderIsLost in package csi checks the driver's waits in virtual time.
func checkTakeoverTime(t *testing.T, asked time.Time) {
	t.Helper()
	took := time.Since(asked)
	t.Logf("the volume was usable %v after it was asked for", took.Round(10*time.Millisecond))
	if *long {
		require.Less(t, took, 10*time.Second)
	}
}

func TestCSITakeover(t *testing.T) {
	c := startCSI(t)
	one, two := c.startNode(t, "one", "--zone", "b"), c.startNode(t, "two", "--zone", "c")
	ctx := t.Context()

	t.Run("LostNode", func(t *testing.T) {
		x := c.provision(t, newClaim("ext4", readWriteOnce))
		old, next := x.on(t, one).started(t), c.byID(t, x).on(t, two)
		require.NoError(t, old.write("data", "committed"))
		stale := old.mapping(t)
		require.Equal(t, c.Node("b1").NBD, stale.Nodes[0], "it prefers a node of its own zone")

		requireCode(t, next.begin(ctx), codes.FailedPrecondition, "the node one is using the volume")
		require.Empty(t, next.mapping(t).Device)
		require.NoError(t, old.write("data", "still committed"))

		// The node hangs with a write on its way.
		require.NoError(t, syscall.Kill(stale.Worker, syscall.SIGSTOP))
		defer func() { _ = syscall.Kill(stale.Worker, syscall.SIGCONT) }()
		late := make(chan error, 1)
		go func() { late <- writeSector(ctx, stale.Device, "late") }()
		asked := time.Now()
		next.takenOver(t).requireFile(t, "data", "still committed")
		require.NoError(t, next.write("data", "moved"))
		checkTakeoverTime(t, asked)

		require.NoError(t, syscall.Kill(stale.Worker, syscall.SIGCONT))
		require.Error(t, <-late)
		require.Error(t, old.write("data", "from the old node"))
		require.Empty(t, readSector(t, next.mapping(t).Device))
		require.Equal(t, "Fenced", old.health(t))
		require.Empty(t, next.health(t))

		require.NoError(t, next.end(ctx))
		require.Error(t, writeSector(ctx, stale.Device, "late"), "it stays fenced while nobody uses the volume")

		// The pod comes back to the old node, whose kubelet believes that the volume is staged.
		again := *old
		again.path += "2"
		requireCode(t, again.publish(ctx), codes.FailedPrecondition, "delete the pods that use it here")
		require.NoError(t, old.unpublish(ctx))
		asked = time.Now()
		require.NoError(t, old.publish(ctx))
		t.Logf("a volume that was given up was usable after %v", time.Since(asked).Round(10*time.Millisecond))
		old.requireFile(t, "data", "moved")
	})

	t.Run("Race", func(t *testing.T) {
		x := c.provision(t, newClaim("raw", readWriteOnce))
		uses, errs := []*use{x.on(t, one), c.byID(t, x).on(t, two)}, make(chan error)
		for _, u := range uses {
			go func() { errs <- u.begin(ctx) }()
		}
		first, second := <-errs, <-errs
		require.True(t, (first == nil) != (second == nil), "exactly one node gets it: %v; %v", first, second)
	})

	t.Run("MultiAttach", func(t *testing.T) {
		x := c.provision(t, newClaim("raw", readWriteMany))
		a, b := x.on(t, one).started(t), c.byID(t, x).on(t, two).started(t)
		require.NoError(t, writeSector(ctx, a.path, "from one"))
		require.Equal(t, "from one", readSector(t, b.path))
		require.NoError(t, a.end(ctx))
		require.NoError(t, writeSector(ctx, b.path, "from two"))
		a.capability = newClaim("raw", readWriteOnce).capability
		requireCode(t, a.begin(ctx), codes.FailedPrecondition, "the node two is using the volume")
		require.NoError(t, b.end(ctx))
		require.Equal(t, "from two", readSector(t, a.started(t).path))
	})

	t.Run("ReservedByHand", func(t *testing.T) {
		x := c.provision(t, newClaim("raw", readWriteOnce))
		for _, action := range []string{"register", "acquire"} {
			_, err := c.admin.UpdateReservations(ctx, x.name, client.ReservationRequest{Action: action, Host: "vm", Key: "1", Type: "write-exclusive"})
			require.NoError(t, err)
		}
		requireCode(t, x.on(t, one).begin(ctx), codes.FailedPrecondition, "the host vm")
	})

	t.Run("SameNodeName", func(t *testing.T) {
		x := c.provision(t, newClaim("raw", readWriteOnce))
		old, next := x.on(t, one).started(t), c.byID(t, x).on(t, c.startNode(t, "one"))
		requireCode(t, next.begin(ctx), codes.FailedPrecondition, "the node one is using the volume")
		stale := old.mapping(t)
		require.NoError(t, syscall.Kill(stale.Worker, syscall.SIGSTOP))
		defer func() { _ = syscall.Kill(stale.Worker, syscall.SIGCONT) }()
		require.NoError(t, writeSector(ctx, next.takenOver(t).path, "new machine"))
		require.NoError(t, syscall.Kill(stale.Worker, syscall.SIGCONT))
		require.Error(t, writeSector(ctx, stale.Device, "old machine"))
		require.NoError(t, next.end(ctx))
		require.Error(t, writeSector(ctx, stale.Device, "old machine"), "it stays fenced while nobody uses the volume")
	})

	t.Run("MappedByHand", func(t *testing.T) {
		x := c.provision(t, newClaim("raw", readWriteOnce))
		here, there := x.on(t, one).started(t), c.byID(t, x).on(t, two)
		requireExit(t, c.with(), 2, "only the CSI driver", "volume", "map", x.name+":"+here.mapping(t).Host)
		hand, id := &mapHost{t: t}, strings.TrimPrefix(there.id, "block/")
		direct := []string{"--node", c.Node("a1").NBD, "--certificates", one.dir}
		hand.unmapAtEnd(id)
		hand.fails(5, "pods use it on this host", "map", x.name+":one")
		hand.fails(5, "pods use it on this host", "unmap", x.name)
		hand.fails(5, "pods use it on one", append([]string{"map", id + ":one"}, direct...)...)
		require.NoError(t, here.end(ctx))

		m := hand.mapVolume(x.name+":one", direct...)
		requireCode(t, x.delete(ctx, c.controller), codes.FailedPrecondition, "outside Kubernetes")
		requireCode(t, here.begin(ctx), codes.FailedPrecondition, "was mapped by hand")
		requireCode(t, there.begin(ctx), codes.FailedPrecondition, "outside Kubernetes")
		require.NoError(t, here.end(ctx))
		require.NoError(t, writeSector(ctx, m.Device, "by hand"))

		out, err := hand.command(ctx, append([]string{"map", id + ":one", "--read-only"}, direct...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Contains(t, string(out), `"one" is also connected`)
	})

	t.Run("MappedByHandAndCutOff", func(t *testing.T) { testMappingThatMissesAPod(t, c, one) })

	// The Cairn node that is lost with it serves its zone, and leads the root group.
	t.Run("LostWithItsCairnNode", func(t *testing.T) {
		var lost *testproc.Node
		require.Eventually(t, func() bool {
			lost, _ = (&chaosRun{cluster: c.Cluster}).leader(ctx, "root")
			return lost != nil
		}, time.Minute, 50*time.Millisecond)
		other := c.Nodes()[slices.IndexFunc(c.Nodes(), func(n *testproc.Node) bool { return n != lost })]
		one := c.startNode(t, "three", "--zone", lost.Name[:1], "--admin", c.url(t, lost.Name))
		two := c.startNode(t, "four", "--zone", other.Name[:1], "--admin", c.url(t, other.Name))
		x := c.provision(t, newClaim("xfs", readWriteOnce))
		old, next := x.on(t, one).started(t), c.byID(t, x).on(t, two)
		require.NoError(t, old.write("data", "committed"))
		worker := old.mapping(t).Worker
		require.NoError(t, syscall.Kill(worker, syscall.SIGSTOP))
		defer func() { _ = syscall.Kill(worker, syscall.SIGCONT) }()
		require.NoError(t, lost.Pause())
		defer func() { require.NoError(t, lost.Resume()) }()
		time.Sleep(10 * time.Second) // Kubernetes takes longer than this to move a pod
		asked := time.Now()
		next.takenOver(t).requireFile(t, "data", "committed")
		require.NoError(t, next.write("data", "moved"))
		checkTakeoverTime(t, asked)
	})
}

func TestCSIBlock(t *testing.T) {
	c := startCSI(t)
	node, ctx := c.startNode(t, "worker"), t.Context()

	t.Run("SnapshotCloneAndGrow", func(t *testing.T) {
		x := c.provision(t, newClaim("xfs", readWriteOnce, "type", "gp3", "iops", "3000", "throughput", "200", "encrypted", "true"))
		v, err := c.admin.GetVolume(ctx, x.name)
		require.NoError(t, err)
		require.EqualValues(t, 200, v.ThroughputMiB)
		require.NotEmpty(t, v.Key)
		u := x.on(t, node).started(t)
		require.NoError(t, u.write("data", "first"))
		restored := newClaim("xfs", readWriteOnce).from(c.snapshot(t, x))
		require.NoError(t, u.write("data", "second"))
		c.provision(t, newClaim("ext4", readWriteOnce).cloneOf(x)).on(t, node).started(t).requireFile(t, "data", "second")

		to := &spec.CapacityRange{RequiredBytes: 3 << 30}
		_, err = c.controller.ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{VolumeId: x.id, CapacityRange: to})
		require.NoError(t, err)
		_, err = node.NodeExpandVolume(ctx, &spec.NodeExpandVolumeRequest{VolumeId: x.id, VolumePath: u.path, CapacityRange: to})
		require.NoError(t, err)
		require.InEpsilon(t, 3<<30, u.totalBytes(t), 0.05)

		require.NoError(t, u.end(ctx))
		require.NoError(t, x.delete(ctx, c.controller))
		restored.bytes = 2 << 30
		u = c.provision(t, restored).on(t, node).started(t)
		u.requireFile(t, "data", "first")
		require.InEpsilon(t, 2<<30, u.totalBytes(t), 0.05)
	})

	t.Run("DataIsNeverFormatted", func(t *testing.T) {
		u := c.provision(t, newClaim("raw", readWriteOnce)).on(t, node).started(t)
		require.NoError(t, writeSector(ctx, u.path, "without a signature"))
		require.NoError(t, u.end(ctx))
		raw := u.capability
		u.capability = newClaim("ext4", readWriteOnce).capability
		requireCode(t, u.begin(ctx), codes.FailedPrecondition, "is never formatted")
		require.Empty(t, u.mapping(t).Device)
		u.capability = raw
		require.Equal(t, "without a signature", readSector(t, u.started(t).path))
	})

	for _, fsType := range []string{"ext4", "xfs"} {
		t.Run("InterruptedMkfs/"+fsType, func(t *testing.T) {
			u := c.provision(t, newClaim(fsType, readWriteOnce)).on(t, node)
			failMkfs(t, u, fsType)

			// Without blkdiscard, the remains stay as after a crash.
			restore := replaceProgram(t, "/sbin/blkdiscard", "exit 1")
			failMkfs(t, u, fsType)
			restore()

			require.NoError(t, u.started(t).write("data", "kept"))
			require.NoError(t, u.end(ctx))
			u.started(t).requireFile(t, "data", "kept")
		})
	}

	t.Run("FilledAfterAFailedMkfs", func(t *testing.T) {
		u := c.provision(t, newClaim("ext4", readWriteOnce)).on(t, node)
		failMkfs(t, u, "ext4")
		m := (&mapHost{t: t}).mapVolume(u.name+":worker", "--node", c.Node("a1").NBD, "--certificates", node.dir)
		require.NoError(t, writeSector(ctx, m.Device, "by hand"))
		program(t, cairnBinary, "volume", "unmap", u.name)
		require.Eventually(t, func() bool {
			v, err := c.admin.GetVolume(ctx, u.name)
			return err == nil && len(v.Connections) == 0
		}, time.Minute, 50*time.Millisecond)
		requireCode(t, u.begin(ctx), codes.FailedPrecondition, "is never formatted")
	})

	t.Run("FailedGrowth", func(t *testing.T) {
		u := c.provision(t, newClaim("xfs", readWriteOnce)).on(t, node).started(t)
		require.NoError(t, u.end(ctx))
		_, err := c.controller.ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{VolumeId: u.id, CapacityRange: &spec.CapacityRange{RequiredBytes: 2 << 30}})
		require.NoError(t, err)
		defer replaceProgram(t, "/sbin/xfs_growfs", "echo Input/output error >&2; exit 1")()
		require.NoError(t, u.started(t).write("data", "the pod runs"))
		err = repeatOn(func() error { return u.expand(ctx, 2<<30) }, codes.Unavailable)
		requireCode(t, err, codes.Internal, "the cluster may be full")
	})

	t.Run("ReadOnlyRaw", func(t *testing.T) { testReadOnlyRaw(t, c, node) })
	t.Run("NodeCodes", func(t *testing.T) { testNodeCodes(t, c, node) })

	t.Run("FSGroup", func(t *testing.T) {
		u := c.provision(t, newClaim("ext4", readWriteOnce)).on(t, node).started(t)
		require.NoError(t, u.write("data", "text"))
		require.NoError(t, u.unpublish(ctx))
		u.capability.GetMount().VolumeMountGroup = "2000"
		require.NoError(t, u.publish(ctx))
		requireGroupMayWrite(t, 2000, u.path, u.path+"/data")
	})

	t.Run("SameNameOtherParameters", func(t *testing.T) {
		for _, parameter := range [][]string{{"encrypted", "true"}, {"type", "gp2"}, {"iops", "3001"}, {"throughput", "126"}} {
			x := newClaim("", readWriteOnce, parameter...)
			x.name = c.provision(t, newClaim("", readWriteOnce)).name
			requireCode(t, x.create(ctx, c.controller), codes.AlreadyExists, parameter[0])
		}
	})

	t.Run("TranslatedAddress", func(t *testing.T) {
		u := c.provision(t, newClaim("raw", readWriteOnce)).on(t, node).started(t)
		require.NoError(t, u.end(ctx))
		service, err := net.Listen("tcp", "127.0.0.99:0")
		require.NoError(t, err)
		defer service.Close()
		go func() {
			for conn, err := service.Accept(); err == nil; conn, err = service.Accept() {
				if server, err := net.Dial("tcp", c.Node("a1").NBD); err == nil {
					go join(conn, server)
				}
			}
		}()
		m := (&mapHost{t: t}).mapVolume(u.name+":worker", "--node", service.Addr().String(), "--certificates", node.dir)
		require.Equal(t, service.Addr().String(), m.Node)
	})

	t.Run("WrongParameters", func(t *testing.T) {
		for message, x := range map[string]*claim{
			"use block, access-point or filesystem": newClaim("", readWriteOnce, "kind", "disk"),
			`no parameter "IOPS"`:                   newClaim("", readWriteOnce, "IOPS", "4000"),
			"use a whole number":                    newClaim("", readWriteOnce, "throughput", "250Mi"),
			`use "true" or "false"`:                 newClaim("", readWriteOnce, "encrypted", "yes"),
			"gp3":                                   newClaim("", readWriteOnce, "type", "fast"),
			"IOPS":                                  newClaim("", readWriteOnce, "iops", "900000"),
			"use ext4 or xfs":                       newClaim("btrfs", readWriteOnce),
			"only one node at a time":               newClaim("ext4", readWriteMany),
			"needs a StorageClass of kind block":    newClaim("raw", readWriteMany, "kind", "filesystem"),
			"name the filesystem":                   newClaim("", readWriteMany, "kind", "access-point"),
			"a class of the source's kind":          newClaim("", readWriteMany, "kind", "filesystem").from("block/snap-1"),
			"nokey":                                 newClaim("", readWriteOnce, "key", "nokey"),
		} {
			requireCode(t, x.create(ctx, c.controller), codes.InvalidArgument, message)
		}
		huge := newClaim("", readWriteOnce)
		huge.bytes = 65 << 40
		requireCode(t, huge.create(ctx, c.controller), codes.OutOfRange, "at most 64 TiB")
		u := c.provision(t, newClaim("ext4", readWriteOnce)).on(t, node)
		u.capability.GetMount().MountFlags = []string{"nosuchoption"}
		requireCode(t, u.begin(ctx), codes.Internal, "bad option")
		require.Empty(t, u.mapping(t).Device)
	})

	t.Run("Rights", func(t *testing.T) {
		env := []string{"CAIRN_ADMIN=" + c.url(t, "a1"), "CAIRN_ADMIN_FINGERPRINT=" + c.fingerprint}
		asNode, asController := c.as(t, c.nodeKey).with(env...), c.with(c.controller.env...)
		x := c.provision(t, newClaim("raw", readWriteOnce))
		requireExit(t, asNode, 6, "not authorized", "volume", "delete", x.name)
		requireExit(t, asController, 6, "not authorized", "volume", "reserve", x.name, "register", "--host", "h", "--key", "1")
		for _, who := range []*tool{asNode, asController} {
			requireExit(t, who, 6, "not authorized", "node", "token")
			requireExit(t, who, 6, "not authorized", "iam", "key", "list")
		}
		rootCaller(t, c.Cluster).as(c.nodeKey).s3("PUT", "/bucket", "").refused("AccessDenied")

		tenant := newTenant(t, c.Cluster)
		volume := tenant.volumes[0]
		snapshot := tenant.root(t, "a1").query("ec2", "CreateSnapshot", "VolumeId", volume).field("snapshotId")
		requireExit(t, asController, 4, "not found", "volume", "delete", volume)
		requireExit(t, asController, 4, "not found", "volume", "delete", snapshot)
		requireExit(t, asController, 4, "not found", "volume", "create", "copy", "--from", snapshot)
		requireExit(t, asNode, 4, "not found", "volume", "reserve", volume, "register", "--host", "h", "--key", "1")
		requireExit(t, asController, 4, "not found", "fs", "delete", tenant.filesystems[0])
		require.NotContains(t, asController.run(t, "volume", "list")+asController.run(t, "fs", "list"), "acme")
	})

	t.Run("HundredClaims", func(t *testing.T) {
		for _, parameters := range [][]string{{"kind", "block"}, {"kind", "access-point", "filesystem", "many"}} {
			var all errgroup.Group // the provisioner has 100 workers
			began := time.Now()
			for range 100 {
				x := newClaim("", readWriteOnce, parameters...)
				all.Go(func() error { return x.create(ctx, c.controller) })
			}
			require.NoError(t, all.Wait())
			t.Logf("100 claims of kind %s in %v", parameters[1], time.Since(began).Round(10*time.Millisecond))
		}
		shares, err := c.admin.ListShares(ctx, "many")
		require.NoError(t, err)
		require.Len(t, shares, 100)
	})
}
