package mountd

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/handover"
)

// Background runs the same command in the foreground of a process of its own, and returns
// when that can be used. If it ends before, what it said and its code are ours, and its log stays.
func (f *Daemon) Background(ctx context.Context) (*Result, error) {
	log, err := openMountLog(f.Dir)
	if err != nil {
		return nil, fmt.Errorf("open the mount's log: %w (make its directory writable, or pass --foreground to log to standard error)", err)
	}
	defer log.Close()
	p := handover.Self(roleVariable+"="+roleBackground, append([]string{"--json=true", "--foreground=true"}, f.Args...)...)
	var m Result
	err = handover.Detach(ctx, "mount", p, log, f.Stderr, &m)
	if errors.As(err, new(cmderr.Exit)) {
		fmt.Fprintf(f.Stderr, "cairn: the log is %s\n", log.Name())
	}
	m.Event, m.Log = "", log.Name()
	return &m, err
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
