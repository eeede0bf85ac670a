// Package sandbox runs this program a second time, in a mount and a network namespace of
// its own. Mounts, their loop devices, links and routing rules that are made there never
// show on the host, and the kernel removes them with the last process, however that ends.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// marker is in the environment of the second process.
const marker = "CHAOS_SANDBOX"

func command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	// In a process group of its own it gets a Ctrl-C once, from us.
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL, Setpgid: true,
	}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd
}

// Possible tells whether the host lets us make a sandbox; within one it never does.
func Possible(ctx context.Context) bool {
	return os.Getenv(marker) == "" && command(ctx, "ip", "link").Run() == nil
}

// Run runs a program in a sandbox, and waits for it. It gets SIGTERM when ctx ends, and
// dies with this process.
func Run(ctx context.Context, binary string, args []string, out, errw io.Writer) error {
	runtime.LockOSThread() // it is the thread that the program dies with
	defer runtime.UnlockOSThread()
	cmd := command(ctx, binary, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = out, errw, append(os.Environ(), marker+"=1", "NO_PROXY=*") // none can be reached
	return cmd.Run()
}

// Inside tells whether [Run] has started this process. The environment alone is not believed.
func Inside() bool {
	for _, kind := range []string{"mnt", "net"} {
		ours, err1 := os.Readlink("/proc/self/ns/" + kind)
		parents, err2 := os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", os.Getppid(), kind))
		if err1 != nil || err2 != nil || ours == parents {
			return false
		}
	}
	return os.Getenv(marker) != ""
}

// Furnish brings loopback up and makes mounts shared with namespaces that are made from
// this one. It lets go of the host's FUSE and loop mounts, which could not end while we have
// copies, but for those that the needed paths are on.
func Furnish(needed ...string) error {
	if !Inside() {
		return errors.New("this process is not in a sandbox")
	}
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(mounts)) {
		f := strings.Split(line, " ")
		device, dir, kind := f[0], f[1], f[2]
		transient := strings.HasPrefix(kind, "fuse") || strings.HasPrefix(device, "/dev/loop")
		if transient && !slices.ContainsFunc(needed, func(p string) bool { return strings.HasPrefix(p, dir) }) {
			_ = syscall.Unmount(dir, syscall.MNT_DETACH) // it may be gone
		}
	}
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		return fmt.Errorf("bring loopback up: %v: %s", err, out)
	}
	return os.NewSyscallError("share mounts", syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SHARED, ""))
}
