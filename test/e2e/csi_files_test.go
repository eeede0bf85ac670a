package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// killServers kills the processes that have a test's directory among their arguments.
func killServers(t *testing.T, dir string) {
	lines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(t, err)
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} { // so that no supervisor reacts
		for _, file := range lines {
			if line, _ := os.ReadFile(file); strings.Contains(string(line), "\x00"+dir+"\x00") {
				pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
				_ = syscall.Kill(pid, signal)
			}
		}
	}
}

func TestCSIFiles(t *testing.T) {
	c := startCSI(t)
	one, two, ctx := c.startNode(t, "one", "--zone", "b"), c.startNode(t, "two", "--zone", "c"), t.Context()
	accessPoint := []string{"kind", "access-point", "filesystem", "shared"}
	big := strings.Repeat("0123456789abcdef", 1<<16)

	for _, parameters := range [][]string{accessPoint, {"kind", "filesystem", "encrypted", "true", "throughput", "100"}} {
		t.Run(parameters[1], func(t *testing.T) {
			x := newClaim("ext4", readWriteMany, parameters...) // the provisioner has a default type for all
			x.bytes = 3 << 19
			c.provision(t, x)
			a, b := x.on(t, one).started(t), x.on(t, two).started(t)
			require.NoError(t, os.Mkdir(a.path+"/dir", 0o750))
			require.NoError(t, a.write("dir/big", big))
			b.requireFile(t, "dir/big", big)
			a.capability.GetMount().VolumeMountGroup = "2000"
			require.NoError(t, a.publish(ctx))
			requireGroupMayWrite(t, 2000, a.path, a.path+"/dir/big")
			snapshot := c.snapshot(t, x)

			require.Equal(t, x.bytes, a.totalBytes(t))
			require.ErrorIs(t, a.write("more", big), syscall.EDQUOT)
			_, err := c.controller.ControllerExpandVolume(ctx, &spec.ControllerExpandVolumeRequest{VolumeId: x.id, CapacityRange: &spec.CapacityRange{RequiredBytes: 1 << 30}})
			require.NoError(t, err)
			require.NoError(t, b.write("more", big))

			require.NoError(t, a.end(ctx))
			requireCode(t, x.delete(ctx, c.controller), codes.FailedPrecondition, "it is mounted on")
			require.NoError(t, c.provision(t, newClaim("", readWriteMany, parameters...)).delete(ctx, c.controller), "another claim is not in use")
			b.requireFile(t, "more", big)
			require.NoError(t, b.end(ctx))
			require.NoError(t, x.deleteWhenUnmounted(ctx, c.controller))
			for _, into := range [][]string{accessPoint, {"kind", "filesystem"}} {
				restored := c.provision(t, newClaim("", readWriteMany, into...).from(snapshot))
				u := restored.on(t, one).started(t)
				u.requireFile(t, "dir/big", big)
				require.NoFileExists(t, u.path+"/more")
				require.NoError(t, u.end(ctx))
				require.NoError(t, restored.deleteWhenUnmounted(ctx, c.controller))
			}
			small := newClaim("", readWriteMany, "kind", "filesystem").from(snapshot)
			small.bytes = 1 << 10
			requireCode(t, small.create(ctx, c.controller), codes.OutOfRange, "request at least that much")
			_, err = c.controller.DeleteSnapshot(ctx, &spec.DeleteSnapshotRequest{SnapshotId: snapshot})
			require.NoError(t, err)
			c.requireNothingLeft(t, a.staging)
		})
	}

	t.Run("ExistingFilesystem", func(t *testing.T) {
		_, err := c.admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "home", Encrypted: true})
		require.NoError(t, err)
		x := newClaim("", readWriteMany)
		x.id = "files/home"
		require.NoError(t, x.on(t, one).started(t).write("data", "text"))
		requireCode(t, x.delete(ctx, c.controller), codes.FailedPrecondition, "only mounts")

		x.capability = newClaim("", spec.VolumeCapability_AccessMode_MULTI_NODE_READER_ONLY).capability
		reader := x.on(t, two).started(t)
		reader.requireFile(t, "data", "text")
		require.ErrorIs(t, reader.write("data", ""), syscall.EROFS)

		// The next pod gets a new mount in place of one whose processes were killed.
		killServers(t, reader.staging)
		require.Eventually(t, func() bool { return reader.health(t) == "MountDied" }, time.Minute, 50*time.Millisecond)
		require.NoError(t, reader.publish(ctx))
		reader.requireFile(t, "data", "text")
	})

	t.Run("CopyInAnotherNamespace", func(t *testing.T) {
		u := c.provision(t, newClaim("", readWriteMany, accessPoint...)).on(t, one).started(t)
		agent := exec.Command("unshare", "--mount", "--propagation=private", "sh", "-c", "echo; exec sleep 600")
		started, err := agent.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, testproc.Spawn(agent))
		defer func() { _, _ = agent.Process.Kill(), agent.Wait() }()
		_, err = started.Read(make([]byte, 1))
		require.NoError(t, err)
		require.NoError(t, u.write("data", "text"))
		soon, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		require.NoError(t, u.end(soon))
		u.started(t).requireFile(t, "data", "text")
		require.NoError(t, u.end(ctx))
		require.NoError(t, u.deleteWhenUnmounted(ctx, c.controller), "the copy does not keep the first session")
	})

	t.Run("Bucket", func(t *testing.T) {
		root := rootCaller(t, c.Cluster)
		root.s3("PUT", "/photos", "").ok()
		root.s3("PUT", "/photos/2026/a", "from S3").ok()
		x := newClaim("", readWriteMany)
		x.id = "s3://photos/2026"
		u := x.on(t, one)
		requireCode(t, u.begin(ctx), codes.InvalidArgument, "nodeStageSecretRef")
		u.secrets = map[string]string{"AWS_ACCESS_KEY_ID": c.nodeKey.AccessKeyID, "AWS_SECRET_ACCESS_KEY": c.nodeKey.SecretAccessKey}
		requireCode(t, u.begin(ctx), codes.PermissionDenied, "photos")
		u.secrets = map[string]string{"AWS_ACCESS_KEY_ID": root.keys.AccessKeyID, "AWS_SECRET_ACCESS_KEY": root.keys.SecretAccessKey + "\n"}
		u.capability.GetMount().VolumeMountGroup = "2000"
		u.started(t).requireFile(t, "a", "from S3")
		requireGroupMayWrite(t, 2000, u.path, u.path+"/a")
		require.NoError(t, os.WriteFile(u.path+"/b", []byte("from a pod"), 0o644))
		require.NoError(t, u.end(ctx))
		root.s3("GET", "/photos/2026/b", "").ok()
		entries, err := os.ReadDir(one.dir)
		require.NoError(t, err)
		for _, e := range entries {
			require.NotContains(t, e.Name(), "bucket", "the bucket's key is removed")
		}
	})
}
