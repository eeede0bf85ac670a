package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// repeatOn repeats a call for up to two minutes while it fails with one of some codes.
func repeatOn(call func() error, again ...codes.Code) error {
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if err := call(); !slices.Contains(again, status.Code(err)) || time.Now().After(end) {
			return err
		}
	}
}

// deleteWhenUnmounted repeats a deletion as the provisioner does. The session of a mount that could
// not close it in time has to expire first.
func (x *claim) deleteWhenUnmounted(ctx context.Context, p *plugin) error {
	return repeatOn(func() error { return x.delete(ctx, p) }, codes.FailedPrecondition)
}

func (u *use) expand(ctx context.Context, bytes int64) error {
	_, err := u.node.NodeExpandVolume(ctx, &spec.NodeExpandVolumeRequest{
		VolumeId: u.id, VolumePath: u.path, VolumeCapability: u.capability, CapacityRange: &spec.CapacityRange{RequiredBytes: bytes},
	})
	return err
}

func testReadOnlyRaw(t *testing.T, c *csiCluster, node *plugin) {
	ctx := t.Context()
	writer := c.provision(t, newClaim("raw", readWriteOnce)).on(t, node).started(t)
	reader := *writer
	reader.path += "2"
	reader.readOnly = true
	defer func() { require.NoError(t, reader.unpublish(ctx)) }()
	for range 2 {
		require.NoError(t, reader.publish(ctx))
	}
	require.NoError(t, writeSector(ctx, writer.path, "written"))
	require.Error(t, writeSector(ctx, reader.path, "forbidden"))
	require.Equal(t, "written", readSector(t, reader.path))
	reader.readOnly = false
	requireCode(t, reader.publish(ctx), codes.AlreadyExists, "another read-only setting")

	_, err := c.controller.ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{VolumeId: writer.id, CapacityRange: &spec.CapacityRange{RequiredBytes: 2 << 30}})
	require.NoError(t, err)
	require.NoError(t, repeatOn(func() error { return writer.expand(ctx, 2<<30) }, codes.Unavailable))
	require.EqualValues(t, 2<<30, reader.totalBytes(t))

	requireCode(t, writer.end(ctx), codes.FailedPrecondition, "still published")
	reader.capability = newClaim("ext4", readWriteOnce).capability
	requireCode(t, reader.begin(ctx), codes.AlreadyExists, "as a raw device")
	require.NoError(t, reader.end(ctx))
	require.Empty(t, reader.mapping(t).Device)
}

// Requests that do not fit a volume in use get the codes of the specification, and leave its pod alone.
func testNodeCodes(t *testing.T, c *csiCluster, node *plugin) {
	ctx := t.Context()
	x := c.provision(t, newClaim("ext4", readWriteOnce))
	u := x.on(t, node).started(t)
	requireCode(t, u.expand(ctx, 2<<30), codes.OutOfRange, "expand its claim first")
	deletion := repeatOn(func() error { return x.delete(ctx, c.controller) }, codes.Unavailable)
	requireCode(t, deletion, codes.FailedPrecondition, "volume")

	wrong := *u
	wrong.capability = newClaim("raw", readWriteOnce).capability
	requireCode(t, wrong.begin(ctx), codes.AlreadyExists, "as a filesystem")
	wrong.capability = newClaim("raw", readWriteMany).capability
	requireCode(t, wrong.begin(ctx), codes.AlreadyExists, "another access mode")
	wrong.capability = newClaim("ext4", readWriteMany).capability
	requireCode(t, wrong.begin(ctx), codes.FailedPrecondition, "only one node")
	requireCode(t, wrong.expand(ctx, 1<<30), codes.InvalidArgument, "only one node")
	wrong = *u
	wrong.path = t.TempDir()
	requireCode(t, wrong.expand(ctx, 1<<30), codes.NotFound, "is not mounted")
	_, err := node.NodeGetVolumeStats(ctx, &spec.NodeGetVolumeStatsRequest{VolumeId: "block/another", VolumePath: u.path})
	requireCode(t, err, codes.NotFound, "is not mounted")

	twin := c.byID(t, x).on(t, node)
	requireCode(t, twin.begin(ctx), codes.FailedPrecondition, "the same volumeHandle")
	require.NoError(t, twin.end(ctx))
	require.NoError(t, u.write("data", "undisturbed"))
}

// A host with a mapping freezes and loses its connection. A pod comes and goes, after which the
// reservation has the mapping's name again.
func testMappingThatMissesAPod(t *testing.T, c *csiCluster, one *plugin) {
	ctx := t.Context()
	x := c.provision(t, newClaim("raw", readWriteOnce))
	pod := x.on(t, one).started(t)
	require.NoError(t, pod.end(ctx))

	id := strings.TrimPrefix(c.byID(t, x).id, "block/")
	m := (&mapHost{t: t}).mapVolume(id+":one", "--node", c.Node("a1").NBD, "--certificates", one.dir)
	require.NoError(t, writeSector(ctx, m.Device, "by hand"))
	require.NoError(t, syscall.Kill(m.Worker, syscall.SIGSTOP))
	defer func() { _ = syscall.Kill(m.Worker, syscall.SIGCONT) }()
	endConnections(t, m.Worker)

	require.NoError(t, writeSector(ctx, pod.takenOver(t).path, "by the pod"))
	require.NoError(t, pod.end(ctx))
	require.NoError(t, syscall.Kill(m.Worker, syscall.SIGCONT))
	require.Error(t, writeSector(ctx, m.Device, "from an old cache"))
}

// endConnections shuts down the TCP connections of a mapping's worker.
func endConnections(t *testing.T, pid int) {
	process, err := unix.PidfdOpen(pid, 0)
	require.NoError(t, err)
	defer unix.Close(process)
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	require.NoError(t, err)
	for _, file := range files {
		if target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", pid, file.Name())); !strings.HasPrefix(target, "socket:") {
			continue
		}
		number, err := strconv.Atoi(file.Name())
		require.NoError(t, err)
		fd, err := unix.PidfdGetfd(process, number, 0)
		if err == unix.EPERM {
			t.Skip("ending the connections of another process needs CAP_SYS_PTRACE")
		}
		if err == unix.EBADF { // it was closed before the worker stopped
			continue
		}
		require.NoError(t, err)
		if protocol, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_PROTOCOL); protocol == unix.IPPROTO_TCP {
			_ = unix.Shutdown(fd, unix.SHUT_RDWR) // fails if it is not connected
		}
		require.NoError(t, unix.Close(fd))
	}
}
