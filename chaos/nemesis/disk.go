package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// diskFull takes all free space from data and metadata. A node ends when it cannot write
// its log, and gives up a disk whose index it cannot write; then it is started again.
func (f *Fault) diskFull(ctx context.Context) error {
	f.Say("%s for %v", f.Victim.Name, f.Hold)
	ballast := filepath.Join(f.Victim.Dir, "ballast")
	if err := errors.Join(fill(ballast), f.hold(ctx), os.Remove(ballast), f.hold(ctx)); err != nil {
		return err
	}
	if s, err := f.Victim.Status(ctx); err == nil && !strings.Contains(s.Dirt(), "disk-failed") {
		return nil
	}
	f.Victim.Kill()
	f.Say("%s has exited or marked its disk out, and is restarted", f.Victim.Name)
	return f.Victim.Start()
}

// fill makes a file as large as its filesystem allows.
func fill(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer file.Close()
	for size, step := int64(0), int64(1<<30); step >= 4096; {
		switch err := unix.Fallocate(int(file.Fd()), 0, size, step); err {
		case nil:
			size += step
		case unix.ENOSPC:
			step /= 2
		case unix.EINTR:
		default:
			return fmt.Errorf("fill %s: %w", path, err)
		}
	}
	return nil
}

// slowIOPS is how many reads, and how many writes, a slow disk does in a second.
const slowIOPS = 10

// blkioGroup returns the directory of our cgroup for block I/O; it is empty if there is none.
func blkioGroup() string {
	groups, _ := os.ReadFile("/proc/self/cgroup") // without it there is none
	for line := range strings.Lines(string(groups)) {
		if _, path, ok := strings.Cut(strings.TrimSpace(line), ":blkio:"); ok {
			return filepath.Join("/sys/fs/cgroup/blkio", path)
		}
	}
	return ""
}

// CanThrottle tells whether the blkio controller of cgroup v1 can be used.
func CanThrottle() bool {
	group := blkioGroup()
	return group != "" && unix.Access(filepath.Join(group, "blkio.throttle.write_iops_device"), unix.W_OK) == nil
}

// slowDisk has the victim stay for a while in a cgroup, below ours, that throttles its device.
func (f *Fault) slowDisk(ctx context.Context) error {
	f.Say("%s at %d IOPS for %v", f.Victim.Name, slowIOPS, f.Hold)
	var disk unix.Stat_t
	if err := unix.Stat(f.Victim.Dir, &disk); err != nil {
		return err
	}
	group, err := os.MkdirTemp(blkioGroup(), "cairn-chaos-")
	if err != nil {
		return err
	}
	set := func(file, value string) error { return os.WriteFile(filepath.Join(group, file), []byte(value), 0) }
	limit, pid := fmt.Sprintf("%d:%d %d", unix.Major(disk.Dev), unix.Minor(disk.Dev), slowIOPS), strconv.Itoa(f.Victim.PID())
	return errors.Join(
		set("blkio.throttle.read_iops_device", limit), set("blkio.throttle.write_iops_device", limit),
		set("cgroup.procs", pid), f.hold(ctx), set("../cgroup.procs", pid), os.Remove(group),
	)
}
