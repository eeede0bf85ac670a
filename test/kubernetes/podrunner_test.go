package kubernetes

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/kube"
)

// podRunner stands in for the kubelets and DNS of a namespace. A container is a process with its
// arguments, environment, user, volumes, service account and read-only root directory.
// Nothing happens between calls of sync, so a test can look at a pod that is terminating.
type podRunner struct {
	k              *controlPlane
	namespace, dir string
	programs       map[string]string      // by the base name of each image: a static binary, which is all that it contains
	pods           map[string]*runningPod // by UID
	started        int
	// paused reports whether a pod must not start yet.
	paused func(name string) bool
}

// podsStarted numbers the pods of all tests, because the kernel removes the link of an ended pod
// only later.
var podsStarted int

type runningPod struct {
	name, ip, status string
	cmd              *exec.Cmd
	exited           chan struct{}
	signalled        bool
}

// namespaced has the fields of pods, Secrets, ConfigMaps and EndpointSlices that the runner uses.
type namespaced struct {
	Kind      string
	Metadata  kube.Metadata
	Data      map[string]string
	Endpoints []struct {
		Addresses  []string
		Conditions struct{ Ready bool }
	}
	Spec struct {
		NodeName, ServiceAccountName, RestartPolicy string
		SecurityContext                             struct{ RunAsUser, RunAsGroup int }
		Volumes                                     []struct {
			Name                  string
			EmptyDir, Projected   *struct{}
			Secret                *struct{ SecretName string }
			PersistentVolumeClaim *struct{ ClaimName string }
		}
		Containers []container
	}
}

type container struct {
	Name, Image   string
	Command, Args []string
	EnvFrom       []struct{ SecretRef struct{ Name string } }
	Env           []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef                      *struct{ FieldPath string }
			ResourceFieldRef              *struct{ Resource string }
			SecretKeyRef, ConfigMapKeyRef *struct{ Name, Key string }
		}
	}
	VolumeMounts                                []struct{ Name, MountPath string }
	Ports                                       []struct{ Name, ContainerPort any }
	Resources                                   struct{ Requests struct{ Memory string } }
	StartupProbe, LivenessProbe, ReadinessProbe *podProbe
}

// podData has the keys and values of Secrets and ConfigMaps, by "KIND/NAME".
type podData map[string]map[string]string

type podProbe struct {
	HTTPGet struct{ Path, Port, Scheme string }
}

// enterNetwork runs in a new network namespace.
const enterNetwork = `
ip link set lo up
ip link add eth0 type veth peer name pod%[1]d netns $PPID
nsenter --target $PPID --net ip link set pod%[1]d master pods up
ip address add %[2]s/16 dev eth0
ip link set eth0 up
ip route add default via 10.244.0.1
exec "$@"
`

// enterContainer runs in a new mount namespace, in the container's root directory.
const enterContainer = `
mkdir -p proc usr/local/bin
touch usr/local/bin/%[1]s
mount --bind . .
cd "$PWD"
mount -t proc proc proc
mount --bind %[2]q usr/local/bin/%[1]s
%[3]s
mount -o remount,bind,ro .
exec setpriv --reuid %[4]d --regid %[5]d --clear-groups --inh-caps +sys_chroot --ambient-caps +sys_chroot --pdeathsig KILL chroot . "$@"
`

// runOnHost runs all containers of a pod in the test's network, until the test ends.
func (k *controlPlane) runOnHost(namespace, name string, programs map[string]string) {
	r := &podRunner{k: k, namespace: namespace, programs: programs, dir: k.t.TempDir()}
	_, data := r.list()
	var pod namespaced
	k.get(&pod, "pod", name, "--namespace", namespace)
	volumes := r.volumes(&pod, data)
	for _, c := range pod.Spec.Containers {
		env, complete := r.environment(&pod, c, apiHost, data)
		require.True(k.t, complete, "container %s needs a Secret or a key that is missing", c.Name)
		startDaemon(k.t, filepath.Join(k.logs, name+"."+c.Name+".log"), r.command(&pod, c, env, volumes))
	}
}

// newPodRunner returns a runner for the pods of the chart that are not the driver's. Each gets its own address.
func newPodRunner(k *controlPlane, namespace string) *podRunner {
	t := k.t
	binary, err := testproc.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	r := &podRunner{k: k, namespace: namespace, programs: map[string]string{"cairn": binary}, dir: t.TempDir(), pods: map[string]*runningPod{}}
	run(t, "sh", "-ec", "ip link add pods address 02:00:00:00:00:01 type bridge; ip address add 10.244.0.1/16 dev pods; ip link set pods up")
	t.Cleanup(func() {
		for _, p := range r.pods {
			_ = p.cmd.Process.Kill() // it may have ended
			<-p.exited
		}
		require.NoError(t, exec.Command("ip", "link", "delete", "pods").Run())
	})
	return r
}

// until runs the pods until check returns nil.
func (r *podRunner) until(check func() error) {
	r.k.t.Helper()
	eventually(r.k.t, 2*settleTime, func() error {
		r.sync()
		return check()
	})
}

// named returns nil if the pod does not run.
func (r *podRunner) named(name string) *runningPod {
	for _, p := range r.pods {
		if p.name == name {
			return p
		}
	}
	return nil
}

func (r *podRunner) log(name string) string {
	text, _ := os.ReadFile(filepath.Join(r.k.logs, name+".log")) // the pod may not have run yet
	return string(text)
}

// directory returns a directory that any user may write to.
func (r *podRunner) directory(name string) string {
	path := filepath.Join(r.dir, name)
	require.NoError(r.k.t, os.MkdirAll(path, 0o777))
	require.NoError(r.k.t, os.Chmod(path, 0o777))
	return path
}

func (r *podRunner) list() ([]namespaced, podData) {
	var list struct{ Items []namespaced }
	r.k.get(&list, "endpointslices,secrets,configmaps,pods", "--namespace", r.namespace)
	data := podData{}
	for _, o := range list.Items {
		data[o.Kind+"/"+o.Metadata.Name] = o.Data
		if o.Kind != "Secret" {
			continue
		}
		for key, encoded := range o.Data {
			value, err := base64.StdEncoding.DecodeString(encoded)
			require.NoError(r.k.t, err)
			o.Data[key] = string(value)
		}
	}
	return list.Items, data
}

// sync publishes the addresses of Services, and starts, probes and stops pods.
func (r *podRunner) sync() {
	objects, data := r.list()
	hosts := ""
	for _, o := range objects {
		for _, e := range o.Endpoints {
			if e.Conditions.Ready {
				hosts += fmt.Sprintf("%s %s.%s.svc\n", e.Addresses[0], o.Metadata.Labels["kubernetes.io/service-name"], r.namespace)
			}
		}
	}
	file := filepath.Join(r.directory("etc"), "hosts")
	require.NoError(r.k.t, os.WriteFile(file+".new", []byte(hosts), 0o644))
	require.NoError(r.k.t, os.Rename(file+".new", file))
	for _, o := range objects {
		if o.Kind == "Pod" && o.Spec.NodeName != "" {
			r.syncPod(&o, data)
		}
	}
}

func (r *podRunner) syncPod(o *namespaced, data podData) {
	name, p := o.Metadata.Name, r.pods[o.Metadata.UID]
	exited := p == nil
	if p != nil {
		select {
		case <-p.exited:
			exited = true
		default:
		}
	}
	switch terminating := o.Metadata.DeletionTimestamp != ""; {
	case terminating && exited:
		delete(r.pods, o.Metadata.UID)
		r.k.kubectl("delete", "pod", name, "--namespace", r.namespace, "--force", "--wait=false", "--ignore-not-found")
	case terminating && !p.signalled:
		p.signalled = p.cmd.Process.Signal(syscall.SIGTERM) == nil
	case terminating:
	case p == nil:
		if !strings.Contains(name, "-csi-") && (r.paused == nil || !r.paused(name)) {
			r.start(o, data)
		}
	case exited:
		require.True(r.k.t, o.Spec.RestartPolicy == "Never" && p.cmd.ProcessState.Success(), "%s ended:\n%s", name, r.log(name))
		r.report(p, "Succeeded", false)
	default:
		c := o.Spec.Containers[0]
		r.report(p, "Running", p.passes(o, c.StartupProbe) && p.passes(o, c.LivenessProbe) && p.passes(o, c.ReadinessProbe))
	}
}

func (p *runningPod) passes(o *namespaced, probe *podProbe) bool {
	if probe == nil {
		return true
	}
	get := probe.HTTPGet
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true} // as a kubelet's
	for _, port := range o.Spec.Containers[0].Ports {
		if port.Name != get.Port {
			continue
		}
		url := fmt.Sprintf("%s://%s:%v%s", get.Scheme, p.ip, port.ContainerPort, get.Path)
		if resp, err := (&http.Client{Transport: transport, Timeout: 10 * time.Second}).Get(url); err == nil {
			resp.Body.Close()
			return resp.StatusCode == http.StatusOK
		}
	}
	return false
}

func (r *podRunner) report(p *runningPod, phase string, ready bool) {
	status := fmt.Sprintf(`{"status": {"phase": %q, "podIP": %q, "conditions": [{"type": "Ready", "status": %q}]}}`,
		phase, p.ip, map[bool]string{true: "True", false: "False"}[ready])
	if status != p.status {
		r.k.kubectl("patch", "pod", p.name, "--namespace", r.namespace, "--subresource=status", "--patch", status)
		p.status = status
	}
}

// start does nothing while a key that the pod needs is missing.
func (r *podRunner) start(o *namespaced, data podData) {
	t, c, number := r.k.t, o.Spec.Containers[0], podsStarted+2
	p := &runningPod{name: o.Metadata.Name, ip: fmt.Sprint("10.244.0.", number), exited: make(chan struct{})}
	env, complete := r.environment(o, c, p.ip, data)
	if !complete {
		return
	}
	p.cmd = r.command(o, c, env, r.volumes(o, data))
	p.cmd.Args = append([]string{"unshare", "--net", "sh", "-ec", fmt.Sprintf(enterNetwork, number, p.ip), "sh"}, p.cmd.Args...)
	log, err := os.OpenFile(filepath.Join(r.k.logs, p.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer log.Close()
	p.cmd.Stdout = log
	p.cmd.Stderr = log
	require.NoError(t, testproc.Spawn(p.cmd))
	go func() {
		_ = p.cmd.Wait() // syncPod reads the state
		close(p.exited)
	}()
	r.pods[o.Metadata.UID] = p
	r.started++
	podsStarted++
	r.report(p, "Running", false)
}

// command returns the call of unshare that runs a container.
func (r *podRunner) command(o *namespaced, c container, env, volumes map[string]string) *exec.Cmd {
	image, _, _ := strings.Cut(filepath.Base(c.Image), ":")
	require.Contains(r.k.t, r.programs, image)
	mount := func(dir, at string) string { return fmt.Sprintf("mkdir -p .%s; mount --bind %q .%[1]s\n", at, dir) }
	mounts := mount(r.directory("etc"), "/etc")
	for _, m := range c.VolumeMounts {
		mounts += mount(volumes[m.Name], m.MountPath)
	}
	user := o.Spec.SecurityContext
	script := fmt.Sprintf(enterContainer, image, r.programs[image], mounts, user.RunAsUser, user.RunAsGroup)
	cmd := exec.Command("unshare", "--mount", "sh", "-ec", script, "sh")
	if c.Command == nil && image != "cairn" { // Cairn's image has no entry point
		cmd.Args = append(cmd.Args, image)
	}
	for _, arg := range slices.Concat(c.Command, c.Args) {
		cmd.Args = append(cmd.Args, expandVariables(arg, env))
	}
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	cmd.Dir = r.directory(o.Metadata.UID + "." + c.Name)
	return cmd
}

// environment returns the variables of a container, and whether all their sources exist.
func (r *podRunner) environment(o *namespaced, c container, ip string, data podData) (env map[string]string, complete bool) {
	fields := map[string]string{"metadata.name": o.Metadata.Name, "metadata.namespace": r.namespace, "spec.nodeName": o.Spec.NodeName, "status.podIP": ip}
	env = map[string]string{
		"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "AWS_EC2_METADATA_DISABLED": "true",
		"KUBERNETES_SERVICE_HOST": apiHost, "KUBERNETES_SERVICE_PORT": "443",
	}
	for _, from := range c.EnvFrom {
		secret, found := data["Secret/"+from.SecretRef.Name]
		if !found {
			return nil, false
		}
		maps.Copy(env, secret)
	}
	for _, v := range c.Env {
		found := true
		switch from := v.ValueFrom; {
		case from.FieldRef != nil:
			require.Contains(r.k.t, fields, from.FieldRef.FieldPath)
			env[v.Name] = fields[from.FieldRef.FieldPath]
		case from.ResourceFieldRef != nil:
			require.Equal(r.k.t, "requests.memory=512Mi", from.ResourceFieldRef.Resource+"="+c.Resources.Requests.Memory)
			env[v.Name] = fmt.Sprint(512 << 20)
		case from.SecretKeyRef != nil:
			env[v.Name], found = data["Secret/"+from.SecretKeyRef.Name][from.SecretKeyRef.Key]
		case from.ConfigMapKeyRef != nil:
			env[v.Name], found = data["ConfigMap/"+from.ConfigMapKeyRef.Name][from.ConfigMapKeyRef.Key]
		default:
			env[v.Name] = expandVariables(v.Value, env)
		}
		if !found {
			return nil, false
		}
	}
	return env, true
}

// expandVariables replaces each $(NAME), as a kubelet does.
func expandVariables(text string, env map[string]string) string {
	for name, value := range env {
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}

// volumes returns a directory for each volume of a pod. That of a claim has the claim's name.
func (r *podRunner) volumes(o *namespaced, data podData) map[string]string {
	dirs := map[string]string{}
	for _, v := range o.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			dirs[v.Name] = r.directory(v.PersistentVolumeClaim.ClaimName)
			continue
		}
		dirs[v.Name] = r.directory(o.Metadata.UID + "-" + v.Name)
		var files map[string]string
		switch {
		case v.Secret != nil:
			files = data["Secret/"+v.Secret.SecretName]
		case v.Projected != nil && strings.HasPrefix(v.Name, "kube-api-access-"):
			ca, err := os.ReadFile(r.k.caFile())
			require.NoError(r.k.t, err)
			files = map[string]string{"ca.crt": string(ca), "namespace": r.namespace, "token": r.k.token(r.namespace, o.Spec.ServiceAccountName)}
		default:
			require.NotNil(r.k.t, v.EmptyDir, "volume %s is of an unsupported kind", v.Name)
		}
		for name, text := range files {
			require.NoError(r.k.t, os.WriteFile(filepath.Join(dirs[v.Name], name), []byte(text), 0o644))
		}
	}
	return dirs
}
