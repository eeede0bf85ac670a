package kubernetes

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	driverName      = "csi.cairn-storage.github.io"
	driverNamespace = "storage"

	// controllerNode has no kubelet. The controller's pod runs as processes of this host.
	controllerNode = "control"

	// sharedFilesystem has a directory for each claim of the class cairn-files.
	sharedFilesystem = "kubernetes"
)

// installDriver installs the chart's driver for a Cairn outside Kubernetes, and runs the controller
// with its sidecars. It must be called before the control plane has any node.
func installDriver(t *testing.T, k *controlPlane, c *cairnCluster) {
	t.Helper()
	ca, err := c.admin().GetCA(t.Context())
	require.NoError(t, err)
	k.kubectl("create", "namespace", driverNamespace)
	for name, policy := range map[string]string{"controller": "CairnCSIControllerAccess", "node": "CairnCSINodeAccess"} {
		keys := c.addUser("csi-"+name, policy)
		k.kubectl("create", "secret", "generic", name, "--namespace", driverNamespace,
			"--from-literal=AWS_ACCESS_KEY_ID="+keys.AccessKey, "--from-literal=AWS_SECRET_ACCESS_KEY="+keys.Secret,
			"--from-literal=CAIRN_ADMIN_FINGERPRINT="+ca.Fingerprint)
	}
	k.installSnapshotCRDs()
	k.addNode(controllerNode, driverName+"/zone=a")
	k.helm("install", "cairn", chartDir, "--namespace", driverNamespace, "--set=cluster.enabled=false,csi.controller.replicas=1",
		"--set=csi.external.controllerSecret=controller,csi.external.nodeSecret=node,csi.external.admin="+c.adminURL())

	selector := []string{"pods", "--namespace", driverNamespace, "--selector=app.kubernetes.io/component=csi-controller"}
	k.awaitField(controllerNode, "{.items[*].spec.nodeName}", selector...)
	programs := map[string]string{"cairn": c.binary}
	for _, name := range []string{"csi-provisioner", "csi-resizer", "csi-snapshotter"} {
		programs[name] = installed(t, "sidecars/"+name)
	}
	k.runOnHost(driverNamespace, k.field("{.items[0].metadata.name}", selector...), programs)

	// The snapshot controller belongs to the Kubernetes cluster, and not to the chart.
	startDaemon(t, filepath.Join(k.logs, "snapshot-controller.log"),
		exec.Command(installed(t, "sidecars/snapshot-controller"), "--kubeconfig="+k.kubeconfig))
}

// claim is a PersistentVolumeClaim in the namespace "default".
type claim struct {
	name, class, mode string
	gib               int
	source            string // its dataSource, in YAML
}

func (c claim) manifest() string {
	return fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: %s}
spec:
  storageClassName: %s
  accessModes: [%s]
  resources: {requests: {storage: %dGi}}
  dataSource: %s
`, c.name, c.class, c.mode, c.gib, c.source)
}

// bind creates a claim and returns the name of its volume, which is also the name in Cairn.
func (k *controlPlane) bind(c claim) string {
	k.t.Helper()
	k.apply(c.manifest())
	k.awaitField(fmt.Sprintf("Bound %dGi", c.gib), "{.status.phase} {.status.capacity.storage}", "pvc", c.name)
	return k.field("{.spec.volumeName}", "pvc", c.name)
}

// requireNoStorage waits until Kubernetes has no volume or snapshot, and checks that Cairn has none.
func requireNoStorage(t *testing.T, k *controlPlane, c *cairnCluster) {
	t.Helper()
	k.awaitField("", "{.items[*].metadata.name}", "persistentvolumes,volumesnapshotcontents")
	ctx, api := t.Context(), c.admin()
	volumes, err := api.ListVolumes(ctx)
	require.NoError(t, err)
	require.Empty(t, volumes)
	snapshots, err := api.ListSnapshots(ctx, "")
	require.NoError(t, err)
	require.Empty(t, snapshots)

	filesystems, err := api.ListFilesystems(ctx)
	require.NoError(t, err)
	for _, fs := range filesystems {
		require.Equal(t, sharedFilesystem, fs.Name)
		shares, err := api.ListShares(ctx, fs.Name)
		require.NoError(t, err)
		require.Empty(t, shares)
		usage, err := api.ListDirectoryUsage(ctx, fs.Name, "/")
		require.NoError(t, err)
		require.Empty(t, usage.Directories)
		snapshots, err := api.ListFilesystemSnapshots(ctx, fs.Name)
		require.NoError(t, err)
		require.Empty(t, snapshots)
	}
}
