package kubernetes

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	// The API server listens on the address of the `kubernetes` Service, so that pods reach it
	// without kube-proxy.
	apiHost      = "10.96.0.1"
	apiURL       = "https://" + apiHost
	serviceRange = "10.96.0.0/24"

	// settleTime is the limit for a controller's reaction on a busy machine.
	settleTime = 2 * time.Minute

	chartDir = "../../deploy/helm/cairn"
)

// controlPlane is a Kubernetes cluster without kubelets. It ends with the test.
type controlPlane struct {
	t          *testing.T
	dir, logs  string
	kubeconfig string // the administrator's
}

// startControlPlane returns when pods can be created in the namespace "default".
func startControlPlane(t *testing.T) *controlPlane {
	t.Helper()
	needTools(t)
	k := &controlPlane{t: t, dir: t.TempDir(), logs: logDir(t)}
	token := rand.Text()
	k.kubeconfig = k.writeKubeconfig(token)
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	key := k.writeFile("accounts.key",
		string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})))

	k.start("etcd", "--data-dir="+filepath.Join(k.dir, "etcd"))
	// The watch cache needs a newer etcd than conda-forge has.
	k.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--watch-cache=false",
		"--bind-address="+apiHost, "--advertise-address="+apiHost, "--secure-port=443", "--cert-dir="+k.dir,
		"--service-cluster-ip-range="+serviceRange, "--endpoint-reconciler-type=none",
		"--token-auth-file="+k.writeFile("tokens.csv", token+",admin,1,system:masters\n"),
		"--authorization-mode=RBAC", "--allow-privileged", "--kubelet-preferred-address-types=InternalIP",
		"--service-account-key-file="+key, "--service-account-signing-key-file="+key, "--service-account-issuer="+apiURL)
	k.await("get", "--raw=/readyz")

	common := []string{"--kubeconfig=" + k.kubeconfig, "--leader-elect=false", "--secure-port=0"}
	k.start("kube-scheduler", common...)
	// Nodes of addNode send no heartbeats, and must stay ready.
	k.start("kube-controller-manager", append(common, "--node-monitor-grace-period=24h",
		"--service-account-private-key-file="+key, "--root-ca-file="+k.caFile())...)
	k.await("get", "serviceaccount", "default")
	t.Cleanup(func() {
		if t.Failed() {
			k.saveState()
		}
	})
	return k
}

// in returns the control plane for use in a subtest.
func (k controlPlane) in(t *testing.T) *controlPlane {
	k.t = t
	return &k
}

func (k *controlPlane) start(name string, args ...string) {
	k.t.Helper()
	startDaemon(k.t, filepath.Join(k.logs, name+".log"), exec.Command(tool(k.t, name), args...))
}

// saveState writes the objects and events beside the logs.
func (k *controlPlane) saveState() {
	for name, args := range map[string][]string{
		"events.txt":   {"get", "events", "--all-namespaces", "--sort-by=.lastTimestamp"},
		"objects.yaml": {"get", "all,nodes,csinodes,pvc,pv", "--all-namespaces", "--output=yaml"},
	} {
		out, err := k.try(args...)
		if err != nil {
			out = err.Error()
		}
		_ = os.WriteFile(filepath.Join(k.logs, name), []byte(out+"\n"), 0o600) // the test has failed already
	}
}

// caFile has the API server's certificate and its issuer.
func (k *controlPlane) caFile() string { return filepath.Join(k.dir, "apiserver.crt") }

// writeFile writes a file that lasts as long as the control plane, and returns its path.
func (k *controlPlane) writeFile(name, text string) string {
	k.t.Helper()
	path := filepath.Join(k.dir, name)
	require.NoError(k.t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(k.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (k *controlPlane) writeKubeconfig(token string) string {
	return k.writeFile("admin.kubeconfig", fmt.Sprintf(`
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: test, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
`, apiURL, filepath.Base(k.caFile()), token))
}

// token returns a token of a service account.
func (k *controlPlane) token(namespace, account string) string {
	k.t.Helper()
	return k.kubectl("create", "token", account, "--namespace", namespace, "--duration=2h")
}

// command returns kubectl or helm as the administrator, without the settings of the user.
func (k *controlPlane) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(tool(k.t, name), args...)
	cmd.Env = []string{"KUBECONFIG=" + k.kubeconfig, "HOME=" + k.dir}
	return cmd
}

// try runs kubectl, which may fail.
func (k *controlPlane) try(args ...string) (string, error) {
	return output(k.command("kubectl", args...))
}

func (k *controlPlane) must(cmd *exec.Cmd) string {
	k.t.Helper()
	out, err := output(cmd)
	require.NoError(k.t, err)
	return out
}

func (k *controlPlane) kubectl(args ...string) string {
	k.t.Helper()
	return k.must(k.command("kubectl", args...))
}

func (k *controlPlane) helm(args ...string) string {
	k.t.Helper()
	return k.must(k.command("helm", args...))
}

// apply creates or updates the objects of a YAML manifest.
func (k *controlPlane) apply(manifest string, args ...string) {
	k.t.Helper()
	cmd := k.command("kubectl", append([]string{"apply", "--server-side", "--filename=-"}, args...)...)
	cmd.Stdin = strings.NewReader(manifest)
	k.must(cmd)
}

// get decodes the JSON of `kubectl get` into v.
func (k *controlPlane) get(v any, args ...string) {
	k.t.Helper()
	require.NoError(k.t, json.Unmarshal([]byte(k.kubectl(append([]string{"get", "--output=json"}, args...)...)), v))
}

// field evaluates a JSONPath template, such as {.status.phase}, on the result of `kubectl get`.
func (k *controlPlane) field(path string, args ...string) string {
	k.t.Helper()
	return k.kubectl(append([]string{"get", "--output=jsonpath=" + path}, args...)...)
}

// await repeats a kubectl command until it succeeds.
func (k *controlPlane) await(args ...string) {
	k.t.Helper()
	eventually(k.t, settleTime, func() error {
		_, err := k.try(args...)
		return err
	})
}

// awaitField waits until [controlPlane.field] would return want. The objects need not exist yet.
func (k *controlPlane) awaitField(want, path string, args ...string) {
	k.t.Helper()
	k.awaitFieldFor(settleTime, want, path, args...)
}

func (k *controlPlane) awaitFieldFor(limit time.Duration, want, path string, args ...string) {
	k.t.Helper()
	eventually(k.t, limit, func() error {
		got, err := k.try(append([]string{"get", "--output=jsonpath=" + path}, args...)...)
		if err == nil && got != want {
			err = fmt.Errorf("%s of %v is %q, want %q", path, args, got, want)
		}
		return err
	})
}

// addNode adds a ready node that has no kubelet: pods are scheduled to it, but do not start.
// Each label is KEY=VALUE.
func (k *controlPlane) addNode(name string, labels ...string) {
	k.t.Helper()
	all := map[string]string{"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
	for _, label := range labels {
		key, value, _ := strings.Cut(label, "=")
		all[key] = value
	}
	encoded, err := json.Marshal(all)
	require.NoError(k.t, err)
	cmd := k.command("kubectl", "create", "--filename=-") // unlike apply, it keeps the status
	cmd.Stdin = strings.NewReader(fmt.Sprintf(`
apiVersion: v1
kind: Node
metadata: {name: %q, labels: %s}
status:
  capacity: {cpu: "64", memory: 256Gi, ephemeral-storage: 1Ti, pods: "110"}
  conditions: [{type: Ready, status: "True", lastHeartbeatTime: %q}]
`, name, encoded, time.Now().UTC().Format(time.RFC3339)))
	k.must(cmd)
	k.awaitField("", "{.spec.taints}", "node", name)
}

// installSnapshotCRDs defines VolumeSnapshot and its relatives, in the version of the sidecars.
func (k *controlPlane) installSnapshotCRDs() {
	k.t.Helper()
	k.kubectl("create", "--kustomize", installed(k.t, "sidecars/crd"))
	k.kubectl("wait", "--for=condition=Established", "customresourcedefinitions", "--all", "--timeout="+settleTime.String())
}
