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

// startPod runs a script as a user who can write to claims only through fsGroup. Each claim is
// mounted at /CLAIM, and the first is the working directory.
func (w *workload) startPod(name, script string, claims ...string) {
	w.t.Helper()
	var mounts, volumes string
	for _, claim := range claims {
		mounts += fmt.Sprintf("{name: %s, mountPath: /%[1]s},", claim)
		volumes += fmt.Sprintf("{name: %s, persistentVolumeClaim: {claimName: %[1]s}},", claim)
	}
	w.k.apply(fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  nodeSelector: {kubernetes.io/hostname: %s}
  restartPolicy: Never
  hostNetwork: true
  dnsPolicy: Default
  automountServiceAccountToken: false
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 2000}
  containers:
    - name: main
      image: workload
      imagePullPolicy: Never
      command: [sh, -ec, %q]
      workingDir: /%s
      volumeMounts: [%s]
  volumes: [%s]
`, name, guestName, script, claims[0], mounts, volumes))
}

// awaitPhaseAfter waits until a pod is in none of the given phases, and returns its phase. It fails
// with the pod's log if the pod fails.
func (w *workload) awaitPhaseAfter(pod string, phases ...string) (phase string) {
	w.t.Helper()
	eventually(w.t, guestTime, func() error {
		phase = w.k.field("{.status.phase}", "pod", pod)
		if slices.Contains(phases, phase) {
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
	const writes = 4 // more than may be complete and not yet in a log
	before := w.reported()
	eventually(w.t, guestTime, func() error {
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
	_, err := fmt.Sscan(w.k.kubectl("exec", pod, "--", "stat", "-f", "-c", "%b %S", "."), &blocks, &size)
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

// requireStored reads the claims in a new pod.
func (w *workload) requireStored(want progress) {
	w.t.Helper()
	w.startPod("check", `count-records left; count-records right
for claim in ext4 xfs; do sqlite3 /$claim/test.db 'PRAGMA integrity_check; SELECT count(*), min(n), max(n) FROM rows'; done`,
		"files", "ext4", "xfs")
	require.Equal(w.t, "Succeeded", w.awaitPhaseAfter("check", "Pending", "Running"))
	require.Equal(w.t, fmt.Sprintf("%d\n%d\nok\n%d|1|%[3]d\nok\n%d|1|%[4]d", want.left, want.right, want.ext4, want.xfs), w.k.kubectl("logs", "check"))
}
