package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// startMount runs a command of this program that mounts something and stays, and returns
// when that can be used. end unmounts it, and waits for the process.
func (e Env) startMount(args ...string) (pid int, end func() error, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, nil, err
	}
	p := exec.Command(self, append([]string{"--json"}, args...)...)
	p.Stderr, p.SysProcAttr = e.Progress, &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for us
	out, err := p.StdoutPipe()
	if err != nil {
		return 0, nil, err
	}
	if err := p.Start(); err != nil {
		return 0, nil, err
	}
	var m struct{ PID int }
	if err := json.NewDecoder(out).Decode(&m); err != nil {
		return 0, nil, fmt.Errorf("cairn %s: %w", args[0], errors.Join(err, p.Wait()))
	}
	return m.PID, func() error { return errors.Join(p.Process.Signal(syscall.SIGTERM), p.Wait()) }, nil
}

// Loopback mounts a directory on another through FUSE, calls mounted, and serves until ctx ends.
func Loopback(ctx context.Context, original, dir string, mounted func() error) error {
	root, err := fs.NewLoopbackRoot(original)
	if err != nil {
		return fmt.Errorf("%s: %w", original, err)
	}
	s, err := fs.Mount(dir, root, &fs.Options{MountOptions: fuse.MountOptions{
		Name: "loopback", FsName: original, DirectMountStrict: true, MaxWrite: fileRequest,
		DisabledCapabilities: fuse.CAP_PASSTHROUGH, // by which the kernel would read the disk without us
		DisableSplice:        true,                 // no pipe takes 1 MiB and a header
	}})
	if err != nil {
		return fmt.Errorf("mount %s: %w", dir, err)
	}
	unmount := func() { _ = unix.Unmount(dir, unix.MNT_DETACH) } // who uses it may go on
	defer context.AfterFunc(ctx, unmount)()
	err = mounted()
	if err != nil {
		unmount()
	}
	s.Wait()
	return err
}
