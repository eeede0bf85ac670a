package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"
)

// hostPod has the fields of a pod that [controlPlane.runOnHost] uses.
type hostPod struct {
	Metadata struct{ Name, Namespace string }
	Spec     struct {
		NodeName, ServiceAccountName string
		SecurityContext              struct{ RunAsUser, RunAsGroup int }
		Containers                   []hostContainer
		Volumes                      []struct {
			Name                string
			EmptyDir, Projected *struct{}
		}
	}
}

type hostContainer struct {
	Name, Image   string
	Command, Args []string
	EnvFrom       []struct{ SecretRef struct{ Name string } }
	Env           []struct {
		Name, Value string
		ValueFrom   *struct {
			FieldRef     *struct{ FieldPath string }
			SecretKeyRef *struct {
				Name, Key string
				Optional  bool
			}
		}
	}
	VolumeMounts []struct{ Name, MountPath string }
}

// runOnHost stands in for the kubelet of a node from [controlPlane.addNode]. It runs each container
// of a pod as a process with its arguments, environment, user, volumes and service account.
// programs maps the base name of each image to a static binary, which is all that the container has.
func (k *controlPlane) runOnHost(pod hostPod, programs map[string]string) {
	k.t.Helper()
	volumes := k.hostVolumes(pod)
	user := fmt.Sprintf("%d:%d", pod.Spec.SecurityContext.RunAsUser, pod.Spec.SecurityContext.RunAsGroup)
	for _, c := range pod.Spec.Containers {
		image, _, _ := strings.Cut(filepath.Base(c.Image), ":")
		require.Contains(k.t, programs, image)
		root := k.t.TempDir()
		require.NoError(k.t, os.Chmod(root, 0o755))
		script := fmt.Sprintf("mkdir -p proc usr/local/bin; mount -t proc proc proc\n"+
			"touch usr/local/bin/%s; mount --bind %q usr/local/bin/%[1]s\n", image, programs[image])
		for _, m := range c.VolumeMounts {
			script += fmt.Sprintf("mkdir -p .%s; mount --bind %q .%[1]s\n", m.MountPath, volumes[m.Name])
		}
		// The shell stays as the first process, because a change of user would cancel --kill-child.
		script += "chroot --userspec=" + user + ` . "$@" || exit`

		env := k.hostEnvironment(pod, c)
		args := c.Command
		if args == nil && image != "cairn" { // Cairn's image has no entry point
			args = []string{image}
		}
		cmd := exec.Command("unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", script, "sh")
		for _, arg := range append(args, c.Args...) {
			cmd.Args = append(cmd.Args, expandVariables(arg, env))
		}
		cmd.Dir, cmd.Env = root, []string{"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
		for name, value := range env {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
		startDaemon(k.t, filepath.Join(k.logs, pod.Metadata.Name+"."+c.Name+".log"), cmd)
	}
}

// hostVolumes returns a directory for each volume of a pod.
func (k *controlPlane) hostVolumes(pod hostPod) map[string]string {
	k.t.Helper()
	dirs := map[string]string{}
	for _, v := range pod.Spec.Volumes {
		dir := k.t.TempDir()
		require.NoError(k.t, os.Chmod(dir, 0o777))
		dirs[v.Name] = dir
		if v.EmptyDir != nil {
			continue
		}
		require.True(k.t, v.Projected != nil && strings.HasPrefix(v.Name, "kube-api-access-"), "volume %s is of an unsupported kind", v.Name)
		ca, err := os.ReadFile(k.caFile())
		require.NoError(k.t, err)
		for name, text := range map[string]string{
			"ca.crt": string(ca), "namespace": pod.Metadata.Namespace, "token": k.token(pod.Metadata.Namespace, pod.Spec.ServiceAccountName),
		} {
			require.NoError(k.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
		}
	}
	return dirs
}

func (k *controlPlane) hostEnvironment(pod hostPod, c hostContainer) map[string]string {
	k.t.Helper()
	secret := func(name string) map[string][]byte {
		var s struct{ Data map[string][]byte }
		k.get(&s, "secret", name, "--namespace", pod.Metadata.Namespace)
		return s.Data
	}
	env := map[string]string{"KUBERNETES_SERVICE_HOST": apiHost, "KUBERNETES_SERVICE_PORT": "443"}
	for _, from := range c.EnvFrom {
		for name, value := range secret(from.SecretRef.Name) {
			env[name] = string(value)
		}
	}
	for _, v := range c.Env {
		switch {
		case v.ValueFrom == nil:
			env[v.Name] = expandVariables(v.Value, env)
		case v.ValueFrom.FieldRef != nil:
			env[v.Name] = k.field("{."+v.ValueFrom.FieldRef.FieldPath+"}", "pod", pod.Metadata.Name, "--namespace", pod.Metadata.Namespace)
		default:
			ref := v.ValueFrom.SecretKeyRef
			require.NotNil(k.t, ref, "variable %s has an unsupported source", v.Name)
			if value, ok := secret(ref.Name)[ref.Key]; ok {
				env[v.Name] = string(value)
			} else {
				require.True(k.t, ref.Optional, "secret %s has no key %s", ref.Name, ref.Key)
			}
		}
	}
	return env
}

// expandVariables replaces each $(NAME), as a kubelet does.
func expandVariables(text string, env map[string]string) string {
	for name, value := range env {
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}
