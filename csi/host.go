package csi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// host runs commands on the node. In a pod it runs them in the node's mount namespace and outside
// the pod's cgroup, from a copy of the binary. So nothing that serves a device or a mount depends
// on the pod, and mkfs matches the node's kernel.
type host struct {
	dir     string // has the same path on the node
	leave   bool   // commands leave the pod
	cgroups []string
}

const (
	searchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/run/current-system/sw/bin"
	// cgroupName is the cgroup of mounts and devices, below the root of cgroup v2.
	cgroupName = "cairn-csi"
	// launcher joins the cgroups, and runs its arguments.
	launcher = `for c in $CGROUPS; do mkdir -p "$c" && echo $$ >"$c/cgroup.procs" || exit 125; done; unset CGROUPS; exec "$@"`
)

func newHost(dir string, leave bool) (*host, error) {
	h := &host{dir: dir, leave: leave}
	if leave {
		if err := h.findCgroups(); err != nil {
			return nil, fmt.Errorf("--host: %w (the pod must be privileged, and have hostPID)", err)
		}
	}
	return h, nil
}

func (h *host) findCgroups() error {
	if os.Getpid() == 1 {
		return errors.New("the driver does not see the node's processes")
	}
	f, err := os.Open("/proc/1/mountinfo")
	if err != nil {
		return err
	}
	defer f.Close()
	mounts, err := mountinfo.GetMountsFromReader(f, mountinfo.FSTypeFilter("cgroup", "cgroup2"))
	for _, m := range mounts {
		if !strings.HasPrefix(m.Mountpoint, "/sys/fs/cgroup") { // network plugins mount it again
			continue
		}
		if m.FSType == "cgroup2" { // its root may not allow processes
			m.Mountpoint = filepath.Join(m.Mountpoint, cgroupName)
		}
		h.cgroups = append(h.cgroups, m.Mountpoint)
	}
	return err
}

func (h *host) binary() string { return filepath.Join(h.dir, "cairn") }

// install copies this program. Processes of an earlier copy keep running it.
func (h *host) install() error {
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		return err
	}
	defer self.Close()
	return replaceFile(h.binary(), self, 0o700)
}

// replaceFile writes a file atomically.
func replaceFile(path string, content io.Reader, mode os.FileMode) error {
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	err = cmp.Or(err, f.Close())
	if err != nil {
		return fmt.Errorf("%w (is the kubelet's disk full?)", errors.Join(err, os.Remove(f.Name())))
	}
	return os.Rename(f.Name(), path)
}

// turn is the right to change one volume on this node. Commands inherit its lock and keep it if the
// driver dies, so the next driver waits for them instead of working beside them.
type turn struct {
	*host
	lock *os.File
}

func (h *host) takeTurn(id string) (*turn, error) {
	f, err := os.OpenFile(filepath.Join(h.dir, "volumes.lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	t := &turn{h, f}
	if err := t.extend(id); err != nil {
		f.Close()
		return nil, err
	}
	return t, nil
}

// extend waits for the lock of a name, and keeps it until the turn ends. A turn locks its handle
// first, and then at most the ID of its volume, which two handles may name.
func (t *turn) extend(name string) (err error) {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	oneByte := &unix.Flock_t{Type: unix.F_WRLCK, Start: int64(hash.Sum64() >> 2), Len: 1}
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.FcntlFlock(t.lock.Fd(), unix.F_OFD_SETLKW, oneByte)
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", t.lock.Name(), err)
	}
	return nil
}

func (t *turn) end() {
	_ = unix.FcntlFlock(t.lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK}) // a daemon may have kept it open
	t.lock.Close()
}

// commandError is a command that ran and failed.
type commandError struct {
	code   int
	status *status.Status
}

func (e *commandError) Error() string              { return e.status.Message() }
func (e *commandError) GRPCStatus() *status.Status { return e.status }

// exitCodes maps those of the cairn command.
var exitCodes = map[int]codes.Code{
	2: codes.InvalidArgument, 3: codes.Unavailable, 4: codes.NotFound, 5: codes.FailedPrecondition, 6: codes.PermissionDenied,
}

// run runs a command to its end, even if the driver stops, and returns its output. The program
// "cairn" is this one.
func (t *turn) run(ctx context.Context, env []string, program string, args ...string) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	path := program
	if program == "cairn" {
		path = t.binary()
	}
	var stdout, stderr bytes.Buffer
	cmd := &exec.Cmd{
		Path: "/bin/sh", Args: append([]string{"sh", "-c", launcher, "sh", path}, args...), Dir: "/", Stdout: &stdout, Stderr: &stderr,
		Env: append([]string{searchPath, "HOME=" + t.dir, "AWS_EC2_METADATA_DISABLED=true", DriverVariable + "=1", "CGROUPS=" + strings.Join(t.cgroups, " ")}, env...),
	}
	if t.lock != nil {
		cmd.ExtraFiles = []*os.File{t.lock}
	}
	if err := t.start(cmd); err != nil {
		return nil, fmt.Errorf("run %s on the node: %w", program, err)
	}
	if err := cmd.Wait(); err == nil {
		return stdout.Bytes(), nil
	}
	exit, code := cmd.ProcessState.ExitCode(), codes.Internal
	message := cmp.Or(strings.TrimSpace(stderr.String()+stdout.String()), cmd.ProcessState.String())
	if known, ok := exitCodes[exit]; ok && program == "cairn" {
		code = known
	} else if exit == 127 {
		code = codes.FailedPrecondition
		message = "the node lacks this program; install util-linux, e2fsprogs and xfsprogs there"
	}
	return nil, &commandError{exit, status.Newf(code, "%s: %.1000s", program, strings.TrimPrefix(message, program+": "))}
}

func (h *host) start(cmd *exec.Cmd) error {
	if !h.leave {
		return cmd.Start()
	}
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine, and its namespaces with it
		err := cmp.Or(unix.Unshare(unix.CLONE_FS), joinNamespace("cgroup"), joinNamespace("mnt"))
		if err == nil {
			err = cmd.Start()
		}
		started <- err
	}()
	return <-started
}

func joinNamespace(name string) error {
	f, err := os.Open("/proc/1/ns/" + name)
	if err != nil {
		return err
	}
	defer f.Close()
	return os.NewSyscallError("setns", unix.Setns(int(f.Fd()), 0))
}
