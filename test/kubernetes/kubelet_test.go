package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Under a real kubelet, pods run SQLite on block claims and share a file claim, while the
// driver's pod is deleted and Cairn nodes are killed.
func TestKubelet(t *testing.T) {
	k := startControlPlane(t)
	c := startCairn(t, k.logs)
	installDriver(t, k, c)
	g := startGuest(t, k, c.binary)
	began := time.Now()
	reached := func(step string) { t.Logf("%v: %s", time.Since(began).Round(time.Second), step) }

	driver := awaitNodePlugin(k)
	require.NotContains(t, k.field("{.metadata.labels}", "node", guestName), driverName, "the kubelet could never change a label of the driver")
	k.apply(`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: xfs}, provisioner: ` + driverName +
		`, allowVolumeExpansion: true, parameters: {kind: block, csi.storage.k8s.io/fstype: xfs}}`)
	claims := []claim{
		{name: "ext4", class: "cairn-block", mode: "ReadWriteOnce", gib: 1},
		{name: "xfs", class: "xfs", mode: "ReadWriteOncePod", gib: 1},
		{name: "files", class: "cairn-files", mode: "ReadWriteMany", gib: 1},
	}
	for _, claim := range claims {
		k.bind(claim)
	}
	w := startWorkload(t, k)
	w.awaitProgress()
	reached("the pods write")
	mounts := g.run(listMounts)
	for _, kind := range []string{"ext4 /dev/nbd", "xfs /dev/nbd", "fuse.cairn"} {
		require.Contains(t, mounts, kind)
	}

	// The next pod of the driver names a scheduler that does not exist, so the node is without one
	// for as long as the test wants.
	k.kubectl("patch", "daemonset", "cairn-csi-node", "--namespace", driverNamespace, "--patch",
		`{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}, "template": {"spec": {"schedulerName": "none"}}}}`)
	k.kubectl("delete", "pod", driver, "--namespace", driverNamespace, "--timeout="+guestTime.String())
	require.NotContains(t, g.run(listProcesses), " csi ")
	w.awaitProgress()
	reached("the pods write without the driver")
	k.kubectl("patch", "daemonset", "cairn-csi-node", "--namespace", driverNamespace, "--patch",
		`{"spec": {"template": {"spec": {"schedulerName": "default-scheduler"}}}}`)
	k.kubectl("delete", "pods", "--namespace", driverNamespace, "--field-selector=spec.schedulerName=none")
	require.NotEqual(t, driver, awaitNodePlugin(k))
	w.awaitProgress()
	reached("the pods write with a new driver")

	// Killing each in turn hits the nodes that serve the volumes and the mount, whichever they are.
	for _, n := range c.Nodes() {
		n.Kill()
		w.awaitProgress()
		reached("the pods write without Cairn node " + n.Name)
		require.NoError(t, n.Start())
		require.NoError(t, n.WaitReady(t.Context()))
		_, err := n.WaitSettled(t.Context())
		require.NoError(t, err)
	}
	require.Equal(t, mounts, g.run(listMounts), "a mount was replaced")

	users := []string{"ext4", "xfs", "left"} // a pod of each claim
	for i, claim := range claims {
		require.LessOrEqual(t, w.space(users[i]), 1<<30)
		claim.gib = 2
		k.apply(claim.manifest())
	}
	for i, claim := range claims {
		k.awaitFieldFor(guestTime, "2Gi", "{.status.capacity.storage}", "pvc", claim.name)
		require.InDelta(t, 2<<30, w.space(users[i]), 200<<20, "the size of the claim %s", claim.name)
	}
	w.awaitProgress()
	reached("the claims have grown")

	// With nothing mounted in between, the new pod cannot read from a cache of the guest.
	written := w.stop()
	requireCleanGuest(t, k, g)
	w.requireStored(written)
	reached(fmt.Sprintf("a new pod has read all %d+%d rows and %d+%d records", written.ext4, written.xfs, written.left, written.right))
	requireCleanGuest(t, k, g)
	require.NotRegexp(t, `(?i)I/O error|EXT4-fs (error|warning)|XFS.*(error|corrupt|shut)`, g.run("dmesg"))
	require.Equal(t, "0", k.field("{.status.containerStatuses[*].restartCount}", "pod", awaitNodePlugin(k), "--namespace", driverNamespace))

	k.kubectl("delete", "pvc", "--all", "--timeout="+settleTime.String())
	requireNoStorage(t, k, c)
}

const (
	listMounts    = `grep -e /dev/nbd -e /dev/loop -e fuse.cairn /proc/1/mountinfo || true`
	listProcesses = `busybox ps -o args | grep '[c]airn' || true`
	listDevices   = `ls -d /sys/block/nbd*/pid /sys/block/loop*/loop /dev/disk/by-id/cairn-* 2>/dev/null || true`
)

// awaitNodePlugin returns the name of the driver's pod in the guest, when that runs and is registered.
func awaitNodePlugin(k *controlPlane) string {
	k.t.Helper()
	pods := []string{"pods", "--namespace", driverNamespace, "--field-selector=spec.nodeName=" + guestName}
	k.awaitFieldFor(guestTime, "true", "{.items[*].status.containerStatuses[*].ready}", pods...)
	k.awaitFieldFor(guestTime, driverName, "{.spec.drivers[*].name}", "csinode", guestName)
	return k.field("{.items[*].metadata.name}", pods...)
}

// requireCleanGuest deletes the workload's pods, and waits until the guest has no mount, no device
// and no process of Cairn but the node plugin.
func requireCleanGuest(t *testing.T, k *controlPlane, g *guest) {
	t.Helper()
	k.kubectl("delete", "pods", "--all", "--timeout="+guestTime.String())
	eventually(t, guestTime, func() error {
		if left := g.run(listMounts + "\n" + listDevices + "\n" + listProcesses); strings.Count(left, "\n") > 0 || !strings.HasPrefix(left, "cairn csi ") {
			return fmt.Errorf("the guest should have only the node plugin, but has:\n%s", left)
		}
		return nil
	})
}
