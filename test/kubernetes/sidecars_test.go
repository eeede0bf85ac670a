package kubernetes

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// The real provisioner, resizer and snapshotter drive the controller, all with the chart's
// arguments and permissions.
func TestSidecars(t *testing.T) {
	k := startControlPlane(t)
	c := startCairn(t, k.logs)
	installDriver(t, k, c)
	// A kubelet writes this when the node plugin registers.
	k.apply(fmt.Sprintf(`
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: {name: %s}
spec: {drivers: [{name: %[2]s, nodeID: %[1]s}]}
`, controllerNode, driverName))

	t.Run("block", func(t *testing.T) {
		testClaimLifecycle(t, k.in(t), c, claim{name: "block", class: "cairn-block", mode: "ReadWriteOnce"}, newBlockView(t, c))
	})
	t.Run("files", func(t *testing.T) {
		testClaimLifecycle(t, k.in(t), c, claim{name: "files", class: "cairn-files", mode: "ReadWriteMany"}, &fileView{t: t, c: c, dir: filepath.Join(k.dir, "mount")})
	})
	t.Run("wrong parameter", func(t *testing.T) {
		k := k.in(t)
		k.apply(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: wrong}, provisioner: ` + driverName +
			`, parameters: {kind: block, iops: plenty}}`)
		k.apply(claim{name: "wrong", class: "wrong", mode: "ReadWriteOnce", gib: 1}.manifest())
		events := []string{"events", "--field-selector=involvedObject.name=wrong,reason=ProvisioningFailed"}
		k.awaitField("Warning", "{.items[0].type}", events...)
		message := k.field("{.items[0].message}", events...)
		t.Log(message)
		for _, part := range []string{"InvalidArgument", "iops", "plenty"} {
			require.Contains(t, message, part)
		}
		k.kubectl("delete", "pvc", "wrong")
		requireNoStorage(t, k, c)
	})

	// The sidecars only log some missing permissions.
	logs, err := filepath.Glob(filepath.Join(k.logs, "cairn-csi-controller-*.log"))
	require.NoError(t, err)
	require.Len(t, logs, 4)
	for _, log := range logs {
		text, err := os.ReadFile(log)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			require.NotContains(t, line, "is forbidden", log)
		}
	}
}

// storageView reaches the storage of claims in Cairn, without Kubernetes.
type storageView interface {
	bytes(volume string) uint64
	fill(volume string, pattern byte)
	requireFilled(volume string, pattern byte)
}

// testClaimLifecycle binds, grows, snapshots, restores, clones and deletes a claim.
func testClaimLifecycle(t *testing.T, k *controlPlane, c *cairnCluster, original claim, view storageView) {
	original.gib = 1
	volume := k.bind(original)
	require.EqualValues(t, 1<<30, view.bytes(volume))

	original.gib = 2
	k.apply(original.manifest())
	k.awaitField("2Gi", "{.spec.capacity.storage}", "pv", volume)
	require.EqualValues(t, 2<<30, view.bytes(volume))

	view.fill(volume, 1)
	k.apply(fmt.Sprintf(`
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: %s}
spec: {volumeSnapshotClassName: cairn, source: {persistentVolumeClaimName: %[1]s}}
`, original.name))
	k.awaitField("true", "{.status.readyToUse}", "volumesnapshot", original.name)
	view.fill(volume, 2)

	restored := original
	restored.name, restored.gib = original.name+"-restored", 3
	restored.source = "{apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: " + original.name + "}"
	restoredVolume := k.bind(restored)
	require.EqualValues(t, 3<<30, view.bytes(restoredVolume))

	clone := original
	clone.name, clone.source = original.name+"-clone", "{kind: PersistentVolumeClaim, name: "+original.name+"}"
	clonedVolume := k.bind(clone)
	require.EqualValues(t, 2<<30, view.bytes(clonedVolume))

	// The copies depend on neither the later content nor the existence of their sources.
	view.fill(volume, 3)
	timeout := "--timeout=" + settleTime.String()
	k.kubectl("delete", timeout, "pvc/"+original.name, "volumesnapshot/"+original.name)
	k.kubectl("wait", timeout, "--for=delete", "pv/"+volume)
	k.awaitField("", "{.items[*].metadata.name}", "volumesnapshotcontents")
	view.requireFilled(restoredVolume, 1)
	view.requireFilled(clonedVolume, 2)

	k.kubectl("delete", timeout, "pvc", restored.name, clone.name)
	requireNoStorage(t, k, c)
}

// filledBytes is how much [storageView.fill] writes.
const filledBytes = 1 << 20

// blockView uses volumes through NBD.
type blockView struct {
	t            *testing.T
	c            *cairnCluster
	certificates string
}

func newBlockView(t *testing.T, c *cairnCluster) *blockView {
	v := &blockView{t: t, c: c, certificates: t.TempDir()}
	c.asRoot(c.binary, "volume", "certificate", v.certificates, "--server", c.Nodes()[0].S3)
	return v
}

func (v *blockView) bytes(volume string) uint64 {
	info, err := v.c.admin().GetVolume(v.t.Context(), volume)
	require.NoError(v.t, err)
	return uint64(info.SizeGiB) << 30
}

func (v *blockView) fill(volume string, pattern byte)          { v.qemuIO(volume, "write", pattern) }
func (v *blockView) requireFilled(volume string, pattern byte) { v.qemuIO(volume, "read", pattern) }

func (v *blockView) qemuIO(volume, verb string, pattern byte) {
	host, port, err := net.SplitHostPort(v.c.Nodes()[0].NBD)
	require.NoError(v.t, err)
	run(v.t, "qemu-io", "--object", "tls-creds-x509,id=tls,endpoint=client,dir="+v.certificates,
		"--image-opts", fmt.Sprintf("driver=nbd,tls-creds=tls,host=%s,port=%s,export=%s", host, port, volume),
		"-c", fmt.Sprintf("%s -P %d 0 %d", verb, pattern, filledBytes))
}

// fileView uses the directories of claims through a mount of their whole filesystem.
type fileView struct {
	t     *testing.T
	c     *cairnCluster
	dir   string          // must outlast the cluster
	mount *testproc.Mount // nil until the first use, because the first claim creates the filesystem
}

func (v *fileView) bytes(volume string) uint64 {
	usage, err := v.c.admin().PathUsage(v.t.Context(), sharedFilesystem, "/"+volume)
	require.NoError(v.t, err)
	return usage.MaxBytes
}

func (v *fileView) fill(volume string, pattern byte) {
	require.NoError(v.t, os.WriteFile(v.file(volume), bytes.Repeat([]byte{pattern}, filledBytes), 0o600))
}

func (v *fileView) requireFilled(volume string, pattern byte) {
	data, err := os.ReadFile(v.file(volume))
	require.NoError(v.t, err)
	require.True(v.t, bytes.Equal(data, bytes.Repeat([]byte{pattern}, filledBytes)), "%s is not filled with %d", volume, pattern)
}

func (v *fileView) file(volume string) string {
	if v.mount == nil {
		require.NoError(v.t, os.Mkdir(v.dir, 0o700))
		mount, err := v.c.Mount(v.t.Context(), sharedFilesystem, v.dir)
		require.NoError(v.t, err)
		v.mount = mount
		v.t.Cleanup(mount.Unmount)
	}
	return filepath.Join(v.dir, volume, "data")
}
