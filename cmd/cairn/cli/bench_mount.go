package cli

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
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/mountd"
)

// startMount runs a command of this program that mounts something and stays, and returns
// when that can be used. end unmounts it, and waits for the process.
func (g *global) startMount(args ...string) (pid int, end func() error, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, nil, err
	}
	p := exec.Command(self, append([]string{"--json"}, args...)...)
	p.Stderr, p.SysProcAttr = g.err, &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for us
	out, err := p.StdoutPipe()
	if err != nil {
		return 0, nil, err
	}
	if err := p.Start(); err != nil {
		return 0, nil, err
	}
	var m mountd.Result
	if err := json.NewDecoder(out).Decode(&m); err != nil {
		return 0, nil, fmt.Errorf("cairn %s: %w", args[0], errors.Join(err, p.Wait()))
	}
	return m.PID, func() error { return errors.Join(p.Process.Signal(syscall.SIGTERM), p.Wait()) }, nil
}

func newBenchLoopbackCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "loopback ORIGINAL DIR",
		Short: "Mount a directory through a FUSE loopback, as a baseline",
		Long: `Mount ORIGINAL on DIR with the go-fuse loopback filesystem until you press Ctrl-C.
The kernel caches neither names nor attributes, so every call reaches the FUSE
process. Requires root and /dev/fuse.`,
		Example: "  cairn bench loopback /var/tmp /mnt",
		Args:    cobra.ExactArgs(2),
		RunE:    func(c *cobra.Command, args []string) error { return runLoopback(c.Context(), g, args[0], args[1]) },
	}
}

func runLoopback(ctx context.Context, g *global, original, dir string) error {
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
	if g.json {
		err = json.NewEncoder(g.out).Encode(&mountd.Result{Event: "mounted", Filesystem: original, Dir: dir, PID: os.Getpid()})
	} else {
		_, err = fmt.Fprintf(g.out, "%s is mounted on %s; press Ctrl-C to unmount\n", original, dir)
	}
	if err != nil {
		unmount()
	}
	s.Wait()
	return err
}
