package kubernetes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/catrust"
	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/internal/version"
)

func TestChartVersion(t *testing.T) {
	text, err := os.ReadFile(chartDir + "/Chart.yaml")
	require.NoError(t, err)
	require.Contains(t, string(text), "\nappVersion: "+version.Release+"\n", "it is the default tag of the image")
}

func TestChartValues(t *testing.T) {
	helm := tool(t, "helm")
	run(t, helm, "lint", "--strict", chartDir)
	render := func(values string) (string, error) {
		return output(exec.Command(helm, "template", "cairn", chartDir, "--kube-version=1.34.0", "--set", values))
	}
	ownDefault := "csi.storageClasses[0].name=x,csi.storageClasses[0].default=true,csi.storageClasses[0].parameters.kind=block"
	for values, want := range map[string]string{
		"cluster.replica=3":                        "'replica' not allowed",
		"cluster.replicas=0":                       "/cluster/replicas",
		"cluster.storage.size=big":                 "/cluster/storage/size",
		"cluster.enabled=false":                    "csi.external",
		"csi.external.admin=http://cairn:9001":     "/csi/external/admin",
		"cluster.storage.storageClass=cairn-block": "its own volumes",
		ownDefault:                           "its own volumes",
		"networkPolicy.enabled=true":         "networkPolicy.nodeCIDRs",
		"networkPolicy.nodeCIDRs={10.0.0.1}": "/networkPolicy/nodeCIDRs/0",
		"services.s3.nodePort=30900":         "set its type",
		"image.digest=latest":                "/image/digest",
	} {
		_, err := render(values)
		require.ErrorContains(t, err, want, values)
	}
	for values, absent := range map[string]string{
		"cluster.replicas=2": "OnDelete|PodDisruptionBudget|--statefulset",
		"csi.enabled=false":  "CSIDriver|StorageClass|privileged|-csi-|NetworkPolicy",
		"networkPolicy=null": "NetworkPolicy",
		"keys.rootAccountSecret=a,keys.encryptionSecret=b":                                                                      "immutable",
		"cluster.enabled=false,csi.external.admin=https://cairn:9001,csi.external.controllerSecret=a,csi.external.nodeSecret=b": `StatefulSet|kind: (Secret|Service)\n|secrets`,
	} {
		manifest, err := render(values)
		require.NoError(t, err)
		require.NotRegexp(t, absent, manifest, values)
	}
	digest := "sha256:" + strings.Repeat("0", 64)
	for values, want := range map[string]string{
		"podLabels.team=storage":                               `"team": "storage"`,
		"podSecurityContext.runAsUser=1000":                    `"runAsUser":1000,`,
		"services.s3.type=NodePort,services.s3.nodePort=30900": `"nodePort":30900`,
		"image.digest=" + digest:                               "cairn@" + digest,
		"csi.controller.priorityClassName=high":                `priorityClassName: "high"`,
		"csi.forceSnapshots=true":                              "name: csi-snapshotter",
	} {
		manifest, err := render(values)
		require.NoError(t, err)
		require.Contains(t, manifest, want, values)
	}
}

func TestChartNetworkPolicy(t *testing.T) {
	manifest := run(t, tool(t, "helm"), "template", "cairn", chartDir, "--kube-version=1.34.0", "--show-only=templates/cluster/networkpolicy.yaml",
		"--set=networkPolicy.enabled=true,networkPolicy.nodeCIDRs={10.0.0.0/16},networkPolicy.from.nbd[0].ipBlock.cidr=10.9.0.0/24")
	var policy struct {
		Spec struct {
			Ingress []struct {
				From  []map[string]any
				Ports []struct{ Port int }
			}
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(manifest), &policy))
	var rules []string
	for _, rule := range policy.Spec.Ingress {
		rules = append(rules, fmt.Sprint(rule.From, rule.Ports))
	}
	const release = "app.kubernetes.io/instance:cairn app.kubernetes.io/name:cairn"
	require.Equal(t, []string{
		"[map[podSelector:map[matchLabels:map[app.kubernetes.io/component:server " + release + "]]]] []",
		"[map[podSelector:map[matchLabels:map[" + release + "]]]] [{9000} {9001}]",
		"[map[ipBlock:map[cidr:10.0.0.0/16]]] [{9000} {9001} {9002} {10809}]",
		"[map[ipBlock:map[cidr:10.9.0.0/24]]] [{10809}]",
	}, rules)
}

const (
	chartNamespace = "storage"
	chartValues    = `
cluster:
  replicas: 6
  storage: {storageClass: local, size: 1Gi}
  resources: {requests: {memory: 512Mi}}
  env: [{name: CAIRN_LOG_LEVEL, value: warn}, {name: CAIRN_DOWN_OUT, value: 45s}]
ingress: {s3: {host: s3.example.com, tlsSecret: s3}, console: {host: console.example.com}}
networkPolicy: {enabled: true, nodeCIDRs: [10.0.0.0/8], from: {s3: [{namespaceSelector: {}}]}}
monitoring: {serviceMonitor: {enabled: true, labels: {a: b}}, rules: {enabled: true}, dashboards: {enabled: true}}
`
	chartOneHostValues = `
cluster:
  disruptionBudgets: false
  storage: {storageClass: local, size: 1Gi}
  disks: {count: 1, storageClass: local, size: 1Gi}
  resources: {requests: {memory: 512Mi}}
keys: {rootAccountSecret: cairn-root-account, encryptionSecret: cairn-root-account}
tls: {s3Secret: s3}
csi: {enabled: false}
`
	chartVolume = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: %s-%d}
spec:
  storageClassName: local
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /unused}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%[1]s]}]}]}}
`
	chartCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]ss.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]ss}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`
)

// chartRelease is the release "cairn", with real controllers and real Cairn processes.
type chartRelease struct {
	*podRunner
	t       *testing.T
	values  string
	cluster string            // its ID
	zones   map[string]string // by node
}

// The steps share one cluster, and each leaves it healthy.
func TestChart(t *testing.T) {
	c := prepareChart(t, chartValues)
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"install", c.install}, {"keys", c.checkKeys}, {"helm test", c.helmTest}, {"evictions", c.checkEvictions},
		{"lost claim", c.loseFirstClaim}, {"upgrade", c.rollOut}, {"scale up", c.scaleUp}, {"install again", c.installAgain},
	} {
		began := time.Now()
		step.run()
		t.Logf("%s: %v", step.name, time.Since(began).Round(time.Second))
	}
}

// This has the options that TestChart leaves out, on a Kubernetes node without a zone.
func TestChartOnOneHost(t *testing.T) {
	c := prepareChart(t, chartOneHostValues)
	c.addHost("host", 6)
	c.k.kubectl("create", "secret", "generic", "cairn-root-account", "--namespace", chartNamespace,
		"--from-literal=AWS_ACCESS_KEY_ID=admin", "--from-literal=AWS_SECRET_ACCESS_KEY=a-given-secret",
		"--from-literal=CAIRN_ROOT_KEY="+strings.Repeat("7a", 32))
	c.k.kubectl("create", "secret", "tls", "s3", "--namespace", chartNamespace,
		"--cert", c.k.caFile(), "--key", strings.TrimSuffix(c.k.caFile(), "crt")+"key")
	c.k.must(c.helm("install"))
	zones := c.awaitHealthy(3).Zones
	require.Len(t, zones, 1)
	require.Equal(t, "default", zones[0].Name)
	require.Equal(t, "/srv/cairn/disk0", zones[0].Nodes[0].Disks[0].Path)
	require.Contains(t, c.log("cairn-0"), "S3 at https://")
	require.NotContains(t, c.log("cairn-0"), "cairn-join-")
	c.helmTest()

	c.k.must(c.helm("upgrade", "--set", "cluster.disruptionBudgets=true"))
	c.until(func() error {
		return chartWants(c.field("{.status.expectedPods}", "pdb", "cairn-stoppable") == "3", "the operator has not run")
	})
	c.zones = map[string]string{"cairn-0": "default", "cairn-1": "default", "cairn-2": "default"}
	c.awaitEvictable("cairn-0", "cairn-1", "cairn-2")

	// Without the operator, the budgets allow one eviction and no more.
	operator := c.operator()
	c.k.kubectl("scale", "deployment", "cairn-operator", "--namespace", chartNamespace, "--replicas=0")
	c.until(func() error { return chartWants(c.named(operator) == nil, "the operator runs") })
	c.paused = func(string) bool { return true }
	require.NoError(t, c.evict("cairn-0"))
	c.until(func() error { return chartWants(c.named("cairn-0") == nil, "cairn-0 runs") })
	require.ErrorContains(t, c.evict("cairn-1"), "disruption budget")
}

// prepareChart returns a release that is not installed yet.
func prepareChart(t *testing.T, values string) *chartRelease {
	k := startControlPlane(t)
	k.apply("{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: local}, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}")
	k.apply("{apiVersion: v1, kind: Namespace, metadata: {name: " + chartNamespace + ", labels: {pod-security.kubernetes.io/enforce: restricted}}}")
	return &chartRelease{podRunner: newPodRunner(k, chartNamespace), t: t, values: k.writeFile("values.yaml", values)}
}

// addHost adds a Kubernetes node with local volumes.
func (c *chartRelease) addHost(name string, volumes int, labels ...string) {
	c.k.addNode(name, labels...)
	manifest := ""
	for i := range volumes {
		manifest += "---" + fmt.Sprintf(chartVolume, name, i)
	}
	c.k.apply(manifest)
}

func (c *chartRelease) install() {
	t, k := c.t, c.k
	for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
		k.apply(fmt.Sprintf(chartCRD, kind, strings.ToLower(kind)))
	}
	k.installSnapshotCRDs()
	for _, host := range []string{"a1", "a2", "b1", "b2", "c1", "c2"} {
		c.addHost(host, 2, kube.ZoneLabel+"="+host[:1])
	}
	k.must(c.helm("install"))

	// The other pods wait for the first, although all have --bootstrap.
	c.paused = func(name string) bool { return name == "cairn-0" }
	c.awaitLog("cairn-1", "the first pod has not bootstrapped it yet")
	c.paused = nil
	status := c.awaitHealthy(6)
	c.cluster, c.zones = status.Cluster, map[string]string{}
	for _, z := range status.Zones {
		require.Len(t, z.Nodes, 2, "zone %s", z.Name)
		for _, n := range z.Nodes {
			require.Equal(t, c.field("{.spec.nodeName}", "pod", n.Name)[:1], z.Name)
			c.zones[n.Name] = z.Name
		}
	}
	require.NoError(t, c.admin("cairn-root-account").CreateBucket(t.Context(), client.CreateBucketRequest{Name: "kept"}))
	c.s3(http.MethodPut, strings.Repeat("data", 1<<18))

	// Pod Security admits everything except the node plugin.
	require.Equal(t, "2", c.field("{.status.replicas}", "deployment", "cairn-csi-controller"))
	require.Contains(t, c.field("{.items[*].message}", "events", "--field-selector=involvedObject.name=cairn-csi-node"), "violates PodSecurity")
	require.Contains(t, c.field("{.spec.groups[*].name}", "prometheusrule", "cairn"), "cairn-availability")
	require.Contains(t, c.field(`{.data.cairn-cluster\.json}`, "configmap", "cairn-dashboards"), "panels")
	k.kubectl("get", "volumesnapshotclass/cairn", "storageclass/cairn-block", "storageclass/cairn-files")
}

func (c *chartRelease) checkKeys() {
	t := c.t
	for _, name := range []string{"cairn-csi-controller", "cairn-csi-node", "cairn-metrics"} {
		c.until(func() error { return chartWants(len(c.secret(name)) > 0, "%s is empty", name) })
	}
	for _, name := range []string{"cairn-csi-controller", "cairn-csi-node"} {
		require.Equal(t, c.secret("cairn-tokens")["CAIRN_ADMIN_FINGERPRINT"], c.secret(name)["CAIRN_ADMIN_FINGERPRINT"])
		_, err := c.admin(name).GetVolume(t.Context(), "absent")
		require.True(t, client.IsKind(err, client.KindNotFound), "%s: %v", name, err)
		_, err = c.admin(name).CreateJoinToken(t.Context(), time.Minute)
		require.True(t, client.IsKind(err, client.KindDenied), "%s: %v", name, err)
	}
	metrics, roots := c.secret("cairn-metrics"), x509.NewCertPool()
	require.True(t, roots.AppendCertsFromPEM(metrics["ca.crt"]))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+c.named("cairn-3").ip+":9001/metrics", nil)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+string(metrics["token"]))
	resp, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}).RoundTrip(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode)
}

func (c *chartRelease) helmTest() {
	done := make(chan error, 1)
	cmd := c.k.command("helm", "test", "cairn", "--namespace", chartNamespace)
	go func() {
		_, err := output(cmd)
		done <- err
	}()
	c.until(func() error { return chartWants(len(done) > 0, "helm test runs") })
	require.NoError(c.t, <-done)
	require.Contains(c.t, c.log("cairn-test"), "read it back intact")
	buckets, err := c.admin("cairn-root-account").ListBuckets(c.t.Context())
	require.NoError(c.t, err)
	require.NotContains(c.t, strings.Join(buckets, " "), "probe")
}

func (c *chartRelease) checkEvictions() {
	t, first, sibling, other := c.t, "cairn-1", "", ""
	for name, zone := range c.zones {
		if zone != c.zones[first] {
			other = name
		} else if name != first {
			sibling = name
		}
	}
	c.awaitEvictable("cairn-0", "cairn-1", "cairn-2", "cairn-3", "cairn-4", "cairn-5")
	require.NoError(t, c.evict(first))
	require.ErrorContains(t, c.evict(other), "disruption budget")

	// The pod is terminating, but has not been signalled, so ok-to-stop still passes for all others.
	c.k.awaitField("none", "{.spec.selector.matchExpressions[0].values[*]}", "pdb", "cairn-stoppable", "--namespace", chartNamespace)
	require.Error(t, c.evict(sibling))

	c.paused = func(name string) bool { return name == first || name == sibling }
	c.awaitEvictable(sibling)
	require.ErrorContains(t, c.evict(other), "disruption budget")
	require.NoError(t, c.evict(sibling))
	c.until(func() error { return chartWants(c.named(sibling) == nil, "%s runs", sibling) })
	c.checkObject()
	require.ErrorContains(t, c.evict(other), "disruption budget")

	// A held pod that is down can go.
	c.k.kubectl("patch", "pod", first, "--namespace", chartNamespace, "--subresource=status", "--patch", `{"status": {"phase": "Running"}}`)
	require.NoError(t, c.evict(first))
	c.paused = nil
	c.awaitHealthy(6)
}

// The Secret is emptied too, so at first only the running peers prove that the cluster exists.
func (c *chartRelease) loseFirstClaim() {
	c.paused = func(name string) bool { return name == "cairn-0" }
	c.k.kubectl("delete", "pod", "cairn-0", "--namespace", chartNamespace, "--wait=false")
	c.until(func() error { return chartWants(c.named("cairn-0") == nil, "cairn-0 runs") })
	require.NoError(c.t, os.RemoveAll(c.directory("data-cairn-0")))
	c.k.kubectl("patch", "secret", "cairn-tokens", "--namespace", chartNamespace, "--type=merge", "--patch", `{"data": null}`)
	c.paused = nil
	c.awaitLog("cairn-0", "has no token, but other nodes run")
	c.awaitHealthy(6)
}

func (c *chartRelease) rollOut() {
	old := map[*runningPod]bool{}
	for name := range c.zones {
		old[c.named(name)] = true
	}
	c.k.must(c.helm("upgrade", "--set", "cluster.podAnnotations.revision=second"))
	replaced := func() (count int) {
		stopped := 0
		for name := range c.zones {
			if p := c.named(name); p == nil || p.signalled || !strings.Contains(p.status, "True") {
				stopped++
			} else if !old[p] {
				count++
			}
		}
		require.LessOrEqual(c.t, stopped, 1)
		return count
	}
	c.paused = func(string) bool { return true }
	c.until(func() error {
		require.Zero(c.t, replaced())
		return chartWants(strings.Contains(c.log(c.operator()), "the updated pod cairn-"), "the upgrade has not halted")
	})
	c.paused = nil
	for want := 1; want <= 6; want++ {
		c.until(func() error {
			c.checkObject()
			return chartWants(replaced() >= want, "fewer than %d pods are updated", want)
		})
	}
	c.awaitHealthy(6)
}

func (c *chartRelease) scaleUp() {
	started := c.started
	c.k.must(c.helm("upgrade", "--set", "cluster.podAnnotations.revision=second,cluster.replicas=7"))
	c.awaitHealthy(7)
	require.Equal(c.t, started+1, c.started)
	require.Equal(c.t, "7", c.field("{.status.updatedReplicas}", "statefulset", "cairn"), "scaling must not change the pods")
	_, err := output(c.helm("upgrade"))
	require.ErrorContains(c.t, err, "cluster.allowScaleDown")
}

// All nodes come back at new addresses.
func (c *chartRelease) installAgain() {
	keys := func() (all []map[string][]byte) {
		for _, name := range []string{"root-account", "encryption", "csi-controller", "csi-node"} {
			all = append(all, c.secret("cairn-"+name))
		}
		return all
	}
	before := keys()
	c.k.kubectl("delete", "pod", "cairn-test", "--namespace", chartNamespace, "--wait=false")
	c.k.helm("uninstall", "cairn", "--namespace", chartNamespace)
	c.until(func() error { return chartWants(c.field("{.items[*].metadata.name}", "pods") == "", "pods remain") })
	require.Len(c.t, strings.Fields(c.field("{.items[*].metadata.name}", "pvc")), 7)
	require.Contains(c.t, c.secret("cairn-tokens"), "cairn-6.token")

	c.k.must(c.helm("install", "--set", "cluster.replicas=7"))
	c.awaitHealthy(7)
	c.checkObject()
	c.checkKeys()
	require.Equal(c.t, before, keys())

	c.k.kubectl("delete", "secret", "cairn-encryption", "--namespace", chartNamespace)
	_, err := output(c.helm("upgrade", "--set", "cluster.replicas=7"))
	require.ErrorContains(c.t, err, "restore the Secret")
}

func (c *chartRelease) helm(verb string, args ...string) *exec.Cmd {
	return c.k.command("helm", append([]string{verb, "cairn", chartDir, "--namespace", chartNamespace, "--values", c.values}, args...)...)
}

func (c *chartRelease) field(path string, args ...string) string {
	return c.k.field(path, append(args, "--namespace", chartNamespace)...)
}

func (c *chartRelease) secret(name string) map[string][]byte {
	var s kube.Secret
	c.k.get(&s, "secret", name, "--namespace", chartNamespace)
	return s.Data
}

func (c *chartRelease) operator() string {
	return c.field("{.items[0].metadata.name}", "pods", "--selector=app.kubernetes.io/component=operator")
}

// admin returns a client of a ready node, with the key of a Secret.
func (c *chartRelease) admin(secret string) *client.Client {
	ip := ""
	for _, p := range c.pods {
		if len(p.name) == len("cairn-0") && !p.signalled && strings.Contains(p.status, "True") {
			ip = p.ip
		}
	}
	fingerprint, err := hex.DecodeString(string(c.secret("cairn-tokens")["CAIRN_ADMIN_FINGERPRINT"]))
	require.NoError(c.t, err)
	trust, key := catrust.TrustCA(fingerprint), c.secret(secret)
	trust.NextProtos = nil
	api, err := client.New(client.Config{
		Address: "https://" + ip + ":9001", HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}},
		Credentials: client.Credentials{AccessKeyID: string(key["AWS_ACCESS_KEY_ID"]), SecretAccessKey: string(key["AWS_SECRET_ACCESS_KEY"])},
	})
	require.NoError(c.t, err)
	return api
}

func (c *chartRelease) s3(method, body string) string {
	resp, err := c.admin("cairn-root-account").SendS3(c.t.Context(),
		client.S3Request{Method: method, Target: "/kept/object", Body: strings.NewReader(body), Size: int64(len(body))})
	require.NoError(c.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(c.t, err)
	require.Equal(c.t, http.StatusOK, resp.StatusCode, "%.500s", text)
	return string(text)
}

func (c *chartRelease) checkObject() {
	require.True(c.t, c.s3(http.MethodGet, "") == strings.Repeat("data", 1<<18), "the object has changed")
}

// awaitHealthy waits until all pods are ready and the original cluster has that many nodes.
func (c *chartRelease) awaitHealthy(nodes int) (status *client.Status) {
	c.t.Helper()
	c.until(func() (err error) {
		for i := range nodes {
			if p := c.named(fmt.Sprint("cairn-", i)); p == nil || !strings.Contains(p.status, "True") {
				return fmt.Errorf("cairn-%d is not ready", i)
			}
		}
		status, err = c.admin("cairn-root-account").Status(c.t.Context())
		if err != nil {
			return err
		}
		return chartWants(status.Verdict == "healthy", "%s: %+v", status.Summary, status.Conditions)
	})
	members := 0
	for _, z := range status.Zones {
		members += len(z.Nodes)
	}
	require.Equal(c.t, nodes, members)
	require.Contains(c.t, []string{"", status.Cluster}, c.cluster)
	return status
}

func (c *chartRelease) awaitLog(pod, text string) {
	c.t.Helper()
	c.until(func() error { return chartWants(strings.Contains(c.log(pod), text), "%s has not logged %q", pod, text) })
}

// awaitEvictable waits until the API server would evict exactly these of the running nodes.
func (c *chartRelease) awaitEvictable(want ...string) {
	c.t.Helper()
	c.until(func() error {
		var got []string
		for name := range c.zones {
			if p := c.named(name); p != nil && !p.signalled && c.sendEviction(name, "?dryRun=All") == nil {
				got = append(got, name)
			}
		}
		slices.Sort(got)
		return chartWants(slices.Equal(got, want), "%v can be evicted, want %v", got, want)
	})
}

func (c *chartRelease) evict(pod string) error { return c.sendEviction(pod, "") }

func (c *chartRelease) sendEviction(pod, query string) error {
	cmd := c.k.command("kubectl", "create", "--filename=-", "--raw=/api/v1/namespaces/"+chartNamespace+"/pods/"+pod+"/eviction"+query)
	cmd.Stdin = strings.NewReader(fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod))
	_, err := output(cmd)
	return err
}

// chartWants returns an error unless ok.
func chartWants(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}
