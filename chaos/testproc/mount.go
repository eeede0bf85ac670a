package testproc

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// Mount is a shared filesystem on a directory, with the process that answers for it.
type Mount struct {
	Dir, Log string

	link
	proc *process // the supervisor
	// worker is the process that served the mount first.
	worker *worker
}

// Mount mounts a filesystem with root's access key. A node that runs tells where the others
// are.
func (c *Cluster) Mount(ctx context.Context, filesystem, dir string, flags ...string) (*Mount, error) {
	keys, err := c.Keys()
	if err != nil {
		return nil, err
	}
	env := append(environ(), "AWS_ACCESS_KEY_ID="+keys.AccessKey, "AWS_SECRET_ACCESS_KEY="+keys.Secret, "AWS_PROFILE=")
	for _, n := range c.nodes {
		if !n.Running() {
			continue
		}
		where, err := n.MountFlags(ctx, filesystem)
		if err != nil {
			return nil, err
		}
		return c.MountAs(ctx, env, filesystem, dir, append(where, flags...)...)
	}
	return nil, errors.New("no node is running")
}

// MountFlags tells a mount where the cluster is. One in another network namespace cannot use the
// node's directory, which leads to the admin API without TLS.
func (n *Node) MountFlags(ctx context.Context, filesystem string) ([]string, error) {
	if n.netns == "" {
		return []string{"--admin", n.Dir}, nil
	}
	api, err := n.AdminClient()
	if err != nil {
		return nil, err
	}
	f, err := api.GetFilesystem(ctx, filesystem)
	if err != nil {
		return nil, err
	}
	return []string{"--server", strings.Join(f.Addresses, ","), "--fingerprint", f.Fingerprint, "--region", f.Region}, nil
}

// MountAs mounts a filesystem by a process that knows nothing but env and flags.
func (c *Cluster) MountAs(ctx context.Context, env []string, filesystem, dir string, flags ...string) (_ *Mount, err error) {
	m := &Mount{Dir: dir, Log: dir + ".log"}
	if m.link, err = c.plugIn(dir); err != nil {
		return nil, err
	}
	binary := c.opts.Binary
	if c.opts.Previous != nil { // mounts keep their release through an upgrade
		binary = c.opts.Previous.Binary
	}
	bin, args := m.enter(binary, append([]string{"mount", "--foreground", "--json", filesystem, dir}, flags...))
	if m.proc, err = run(bin, m.Log, args, env); err == nil {
		var e event
		if e, err = m.proc.wait(ctx, "mounted", m.Log); err == nil {
			m.worker, err = findWorker(e.PID)
		}
		if err != nil {
			m.Kill()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("mount %s (log: %s): %w", dir, m.Log, err)
	}
	return m, nil
}

// unmountTime is what a mount gets to end by itself.
const unmountTime = 20 * time.Second

// Unmount takes the filesystem from the directory, and returns when the process is gone. If
// it is in use, or does not answer, that is not waited for.
func (m *Mount) Unmount() {
	if exec.Command("umount", m.Dir).Run() == nil {
		select {
		case <-m.proc.exited:
		case <-time.After(unmountTime):
		}
	}
	m.Kill()
	_ = exec.Command("umount", "--lazy", m.Dir).Run() // it may be gone
}

// Kill is kill -9 of the supervisor, which takes the worker along, as if the host had crashed. It
// returns when they are gone. The directory stays as it is then.
func (m *Mount) Kill() {
	if m.proc.signal(syscall.SIGKILL) == nil {
		<-m.proc.exited
	}
	if m.worker != nil {
		m.worker.ends(unmountTime)
	}
}

// Running tells whether the mount is served, and by its first process: a restart hides no crash.
func (m *Mount) Running() bool { return !m.proc.ended() && !m.worker.ends(0) }

// Quit is Kill that leaves the stacks of all goroutines in the log.
func (m *Mount) Quit() {
	if m.worker.signal(syscall.SIGQUIT) == nil {
		m.worker.ends(unmountTime)
	}
	m.Kill()
}

// Pause stops the process, as if its machine were suspended.
func (m *Mount) Pause() error { return m.worker.pause() }

// Resume ends a pause.
func (m *Mount) Resume() error { return m.worker.signal(syscall.SIGCONT) }
