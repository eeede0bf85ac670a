package kubernetes

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// workload is four pods in the guest. "ext4" and "xfs" run SQLite on the claims of those names, and
// "left" and "right" share the claim "files". Their scripts are in testdata/workload.
// Any error ends a pod for good.
type workload struct {
	t *testing.T
	k *controlPlane
}

var workloadPods = []string{"ext4", "xfs", "left", "right"}

// progress is what the pods of a workload have reported.
type progress struct {
	ext4, xfs, left, right int // committed or synced
	leftRead, rightRead    int // records of the other pod
}

func startWorkload(t *testing.T, k *controlPlane) *workload {
	t.Helper()
	w := &workload{t, k}
	w.startPod("ext4", "commit-rows", "ext4")
	w.startPod("xfs", "commit-rows", "xfs")
	w.startPod("left", "share-records left right", "files")
	w.startPod("right", "share-records right left", "files")
	for _, pod := range workloadPods {
		require.Equal(t, "Running", w.awaitPhaseAfter(pod, "Pending"))
	}
	return w
}

// startPod runs a script as a user who can write to the claim only through fsGroup.
func (w *workload) startPod(name, script, claim string) {
	w.t.Helper()
	w.k.apply(fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  nodeSelector: {kubernetes.io/hostname: %s}
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 2000}
  containers:
    - name: main
      image: workload
      imagePullPolicy: Never
      command: [sh, -ec, %q]
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: %s}}]
`, name, guestName, script, claim))
}

// awaitPhaseAfter waits until a pod is in none of the given phases, and returns its phase. It fails
// with the pod's log if the pod fails.
func (w *workload) awaitPhaseAfter(pod string, phases ...string) (phase string) {
	w.t.Helper()
	eventually(w.t, guestTime, func() error {
		if phase = w.k.field("{.status.phase}", "pod", pod); slices.Contains(phases, phase) {
			return fmt.Errorf("pod %s is still %s", pod, phase)
		}
		return nil
	})
	if phase == "Failed" {
		w.t.Fatalf("pod %s has failed:\n%s", pod, w.k.kubectl("logs", "--tail=20", pod))
	}
	return phase
}

// reported reads the last line of each pod's log.
func (w *workload) reported() (p progress) {
	w.t.Helper()
	for pod, numbers := range map[string][]any{
		"ext4": {&p.ext4}, "xfs": {&p.xfs}, "left": {&p.left, &p.leftRead}, "right": {&p.right, &p.rightRead},
	} {
		if line := w.k.kubectl("logs", "--tail=1", pod); line != "" {
			_, err := fmt.Sscan(line, numbers...)
			require.NoError(w.t, err, "pod %s says: %s", pod, line)
		}
	}
	return p
}

// awaitProgress waits until each pod has made several more writes, and the sharing pods have read
// each other's.
func (w *workload) awaitProgress() {
	w.t.Helper()
	const writes = 5 // more than may be complete and not yet in a log
	before := w.reported()
	eventually(w.t, settleTime, func() error {
		now := w.reported()
		written := min(now.ext4-before.ext4, now.xfs-before.xfs, now.left-before.left, now.right-before.right)
		if read := min(now.rightRead-before.left, now.leftRead-before.right); min(written, read) < writes {
			return fmt.Errorf("the pods went only from %+v to %+v", before, now)
		}
		return nil
	})
}

// space returns the size in bytes of a pod's claim, as the pod sees it.
func (w *workload) space(pod string) int {
	w.t.Helper()
	var blocks, size int
	_, err := fmt.Sscan(w.k.kubectl("exec", pod, "--", "stat", "-f", "-c", "%b %S", "/data"), &blocks, &size)
	require.NoError(w.t, err)
	return blocks * size
}

// stop ends the pods, which must have met no error, and returns all that they have written.
func (w *workload) stop() progress {
	w.t.Helper()
	for _, pod := range workloadPods {
		w.k.kubectl("exec", pod, "--", "touch", "/tmp/stop")
	}
	for _, pod := range workloadPods {
		require.Equal(w.t, "Succeeded", w.awaitPhaseAfter(pod, "Running"))
	}
	return w.reported()
}

// requireStored reads the claims in new pods.
func (w *workload) requireStored(want progress) {
	w.t.Helper()
	const check = "sqlite3 /data/test.db 'PRAGMA integrity_check; SELECT count(*), min(n), max(n) FROM rows'"
	w.startPod("check-ext4", check, "ext4")
	w.startPod("check-xfs", check, "xfs")
	w.startPod("check-files", "count-records /data/left; count-records /data/right", "files")
	for pod, log := range map[string]string{
		"check-ext4":  fmt.Sprintf("ok\n%d|1|%[1]d", want.ext4),
		"check-xfs":   fmt.Sprintf("ok\n%d|1|%[1]d", want.xfs),
		"check-files": fmt.Sprintf("%d\n%d", want.left, want.right),
	} {
		require.Equal(w.t, "Succeeded", w.awaitPhaseAfter(pod, "Pending", "Running"))
		require.Equal(w.t, log, w.k.kubectl("logs", pod))
	}
}
