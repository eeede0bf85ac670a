package kubernetes

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/kube"
)

// podRunner stands in for the kubelets and DNS of a namespace, for the pods of the chart that are
// not the driver's. A pod is a process with its own address, user and read-only root directory.
// Nothing happens between calls of sync, so a test can look at a pod that is terminating.
type podRunner struct {
	k                      *controlPlane
	namespace, binary, dir string
	pods                   map[string]*runningPod // by UID
	started                int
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
	Data      json.RawMessage
	Endpoints []struct {
		Addresses  []string
		Conditions struct{ Ready bool }
	}
	Spec struct {
		NodeName, ServiceAccountName, RestartPolicy string
		SecurityContext                             struct{ RunAsUser int }
		Volumes                                     []struct {
			Name                  string
			Projected             *struct{}
			Secret                *struct{ SecretName string }
			PersistentVolumeClaim *struct{ ClaimName string }
		}
		Containers []struct {
			Command []string
			Env     []struct {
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
	}
}

type podProbe struct {
	HTTPGet struct{ Path, Port, Scheme string }
}

// enterPod runs in new mount and network namespaces, in the pod's root directory.
const enterPod = `
ip link set lo up
ip link add eth0 type veth peer name pod%[1]d netns $PPID
nsenter --target $PPID --net ip link set pod%[1]d master pods up
ip address add %[2]s/16 dev eth0
ip link set eth0 up
ip route add default via 10.244.0.1
mkdir -p proc usr/local/bin
touch usr/local/bin/cairn
mount --bind . .
cd "$PWD"
mount -t proc proc proc
mount --bind %[3]q usr/local/bin/cairn
%[4]s
mount -o remount,bind,ro .
exec setpriv --reuid %[5]d --regid %[5]d --clear-groups --inh-caps +sys_chroot --ambient-caps +sys_chroot --pdeathsig KILL chroot . "$@"
`

func newPodRunner(k *controlPlane, namespace string) *podRunner {
	t := k.t
	binary, err := testproc.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	r := &podRunner{k: k, namespace: namespace, binary: binary, dir: t.TempDir(), pods: map[string]*runningPod{}}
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

// sync publishes the addresses of Services, and starts, probes and stops pods.
func (r *podRunner) sync() {
	var list struct{ Items []namespaced }
	r.k.get(&list, "endpointslices,secrets,configmaps,pods", "--namespace", r.namespace)
	hosts, values := "", map[string]string{}
	for _, o := range list.Items {
		for _, e := range o.Endpoints {
			if e.Conditions.Ready {
				hosts += fmt.Sprintf("%s %s.%s.svc\n", e.Addresses[0], o.Metadata.Labels["kubernetes.io/service-name"], r.namespace)
			}
		}
		var binary map[string][]byte
		var text map[string]string
		if o.Kind == "Secret" && json.Unmarshal(o.Data, &binary) == nil {
			for key, value := range binary {
				values["Secret/"+o.Metadata.Name+"/"+key] = string(value)
			}
		} else if json.Unmarshal(o.Data, &text) == nil {
			for key, value := range text {
				values["ConfigMap/"+o.Metadata.Name+"/"+key] = value
			}
		}
	}
	file := filepath.Join(r.directory("etc"), "hosts")
	require.NoError(r.k.t, os.WriteFile(file+".new", []byte(hosts), 0o644))
	require.NoError(r.k.t, os.Rename(file+".new", file))
	for _, o := range list.Items {
		if o.Kind == "Pod" && o.Spec.NodeName != "" {
			r.syncPod(&o, values)
		}
	}
}

func (r *podRunner) syncPod(o *namespaced, values map[string]string) {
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
			r.start(o, values)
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
func (r *podRunner) start(o *namespaced, values map[string]string) {
	t, c, number := r.k.t, o.Spec.Containers[0], podsStarted+2
	p := &runningPod{name: o.Metadata.Name, ip: fmt.Sprint("10.244.0.", number), exited: make(chan struct{})}
	fields := map[string]string{"metadata.name": p.name, "spec.nodeName": o.Spec.NodeName, "status.podIP": p.ip}
	env := []string{"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "KUBERNETES_SERVICE_HOST=" + apiHost, "AWS_EC2_METADATA_DISABLED=true"}
	var references []string
	for _, v := range c.Env {
		value, found := v.Value, true
		switch from := v.ValueFrom; {
		case from.FieldRef != nil:
			value = fields[from.FieldRef.FieldPath]
		case from.ResourceFieldRef != nil:
			require.Equal(t, "requests.memory=512Mi", from.ResourceFieldRef.Resource+"="+c.Resources.Requests.Memory)
			value = fmt.Sprint(512 << 20)
		case from.SecretKeyRef != nil:
			value, found = values["Secret/"+from.SecretKeyRef.Name+"/"+from.SecretKeyRef.Key]
		case from.ConfigMapKeyRef != nil:
			value, found = values["ConfigMap/"+from.ConfigMapKeyRef.Name+"/"+from.ConfigMapKeyRef.Key]
		}
		if !found {
			return
		}
		env, references = append(env, v.Name+"="+value), append(references, "$("+v.Name+")", value)
	}
	mount := func(dir, at string) string { return fmt.Sprintf("mkdir -p .%s; mount --bind %q .%[1]s\n", at, dir) }
	mounts, volumes := mount(r.directory("etc"), "/etc"), r.volumes(o, values)
	for _, m := range c.VolumeMounts {
		mounts += mount(volumes[m.Name], m.MountPath)
	}
	script := fmt.Sprintf(enterPod, number, p.ip, r.binary, mounts, o.Spec.SecurityContext.RunAsUser)
	p.cmd = exec.Command("unshare", "--mount", "--net", "sh", "-ec", script, "sh")
	for _, arg := range c.Command {
		p.cmd.Args = append(p.cmd.Args, strings.NewReplacer(references...).Replace(arg))
	}
	log, err := os.OpenFile(filepath.Join(r.k.logs, p.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer log.Close()
	p.cmd.Dir, p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = r.directory(o.Metadata.UID), env, log, log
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

// volumes returns a directory for each volume of a pod. That of a claim has the claim's name.
func (r *podRunner) volumes(o *namespaced, values map[string]string) map[string]string {
	dirs := map[string]string{}
	for _, v := range o.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			dirs[v.Name] = r.directory(v.PersistentVolumeClaim.ClaimName)
			continue
		}
		dirs[v.Name] = r.directory(o.Metadata.UID + "-" + v.Name)
		if v.Secret != nil {
			for key, value := range values {
				if name, ok := strings.CutPrefix(key, "Secret/"+v.Secret.SecretName+"/"); ok {
					require.NoError(r.k.t, os.WriteFile(filepath.Join(dirs[v.Name], name), []byte(value), 0o644))
				}
			}
		}
		if v.Projected == nil {
			continue
		}
		ca, err := os.ReadFile(r.k.caFile())
		require.NoError(r.k.t, err)
		for name, text := range map[string]string{"ca.crt": string(ca), "namespace": r.namespace, "token": r.k.token(r.namespace, o.Spec.ServiceAccountName)} {
			require.NoError(r.k.t, os.WriteFile(filepath.Join(dirs[v.Name], name), []byte(text), 0o644))
		}
	}
	return dirs
}
