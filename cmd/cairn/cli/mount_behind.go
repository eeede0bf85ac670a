package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// mountBehind runs the same command in the foreground of a process of its own, and returns
// when that can be used, and says so unless it is to be quiet. If it ends before, what it said
// and its code are ours.
func (g *global) mountBehind(ctx context.Context, dir string, quiet bool) error {
	log, err := openMountLog(dir)
	if err != nil {
		return err
	}
	defer log.Close()
	began, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// What the caller has open may be in the filesystem, which would be in use as long as it is mounted.
	_ = unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)
	p := exec.Command(self, append([]string{"--json=true", "--foreground=true"}, g.args...)...)
	p.Args[0], p.Env = "cairn", append(os.Environ(), roleVariable+"="+roleBackground)
	p.Stderr, p.SysProcAttr = log, &syscall.SysProcAttr{Setsid: true}
	out, err := p.StdoutPipe()
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = p.Process.Signal(syscall.SIGTERM) })()
	var m mountResult
	if json.NewDecoder(out).Decode(&m) == nil {
		if quiet {
			return p.Process.Release()
		}
		m.Event, m.Log = "", log.Name()
		return errors.Join(g.sayMounted(&m), p.Process.Release())
	}
	err = p.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if began == 0 {
		_ = os.Remove(log.Name()) // nothing is left of a mount that never was
	}
	said, _ := io.ReadAll(io.NewSectionReader(log, began, 1<<20))
	fmt.Fprint(g.err, string(said))
	return silentError{max(p.ProcessState.ExitCode(), exitFailed)}
}

// openMountLog opens the log of the mounts on a directory.
func openMountLog(dir string) (*os.File, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	logs := "/var/log/cairn"
	if os.Geteuid() != 0 {
		home, err := os.UserHomeDir()
		if err != nil {
			return nil, err
		}
		logs = filepath.Join(home, ".local", "state", "cairn")
	}
	if err := os.MkdirAll(logs, 0o755); err != nil {
		return nil, err
	}
	name := "mount" + strings.ReplaceAll(strings.TrimSuffix(dir, "/"), "/", "-") + ".log"
	return os.OpenFile(filepath.Join(logs, name), os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
}
