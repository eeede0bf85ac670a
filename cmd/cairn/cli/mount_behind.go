package cli

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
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
// and its code are ours, and its log stays.
func (g *global) mountBehind(ctx context.Context, dir string, quiet bool) error {
	log, err := openMountLog(dir)
	if err != nil {
		return fmt.Errorf("open the mount's log: %w (make its directory writable, or pass --foreground to log to standard error)", err)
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
		return fmt.Errorf("start the mount's background process: %w (check the limits on processes and memory)", err)
	}
	defer context.AfterFunc(ctx, func() { _ = p.Process.Signal(syscall.SIGTERM) })()
	defer out.Close()
	m, unlogged, logFailure := awaitMounted(out)
	if m != nil {
		if quiet {
			return p.Process.Release()
		}
		m.Event, m.Log = "", log.Name()
		return errors.Join(g.sayMounted(m), p.Process.Release())
	}
	_ = p.Wait() // see ProcessState
	if ctx.Err() != nil {
		return ctx.Err()
	}
	said, _ := io.ReadAll(io.NewSectionReader(log, began, 1<<20))
	said = append(said, unlogged...)
	fmt.Fprint(g.err, string(said))
	if len(said) == 0 || !p.ProcessState.Exited() { // it was killed
		line := fmt.Sprintf("cairn: the mount's process ended before it was ready (%v); repeat the command with --foreground to see its messages\n", p.ProcessState)
		fmt.Fprint(g.err, line)
		fmt.Fprint(log, line)
	}
	if logFailure != "" {
		fmt.Fprintf(g.err, "cairn: not all messages could be logged: %s\n", logFailure)
	}
	fmt.Fprintf(g.err, "cairn: the log is %s\n", log.Name())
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
	if len(name) > unix.NAME_MAX {
		name = fmt.Sprintf("%s-%08x.log", strings.ToValidUTF8(name[:200], ""), crc32.ChecksumIEEE([]byte(dir)))
	}
	return os.OpenFile(filepath.Join(logs, name), os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
}
