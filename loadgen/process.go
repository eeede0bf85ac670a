package loadgen

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Usage is what processes have used since they started.
type Usage struct {
	CPU     time.Duration
	RSS     uint64 // bytes resident now
	Written uint64 // bytes sent to storage; 0 for a process of another user
}

// ProcessUsage sums the usage of processes of this host and of their running descendants.
func ProcessUsage(pids ...int) (sum Usage, err error) {
	if len(pids) == 0 {
		return sum, nil
	}
	all, children := slices.Clone(pids), childrenByParent()
	for i := 0; i < len(all); i++ {
		pid := all[i]
		var cpu unix.Timespec
		if err := unix.ClockGettime(cpuClock(pid), &cpu); err != nil && i < len(pids) { // a descendant may end
			return sum, fmt.Errorf("read the CPU time of process %d: %w", pid, err)
		}
		sum.CPU += time.Duration(cpu.Nano())
		sum.RSS += procField(pid, "status", "VmRSS: %d") << 10
		sum.Written += procField(pid, "io", "write_bytes: %d")
		for _, child := range children[pid] {
			if !slices.Contains(all, child) {
				all = append(all, child)
			}
		}
	}
	return sum, nil
}

// cpuClock names the clock of a process's CPU time, as clock_getcpuclockid(3) does. /proc
// has the same time in hundredths of a second, which is too coarse for a short phase.
func cpuClock(pid int) int32 { return int32(^pid<<3 | 2) }

// procField returns the number in the matching line of a file of proc(5), or 0.
func procField(pid int, file, format string) (n uint64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	for line := range strings.Lines(string(text)) {
		if _, err := fmt.Sscanf(line, format, &n); err == nil {
			break
		}
	}
	return n
}

// childrenByParent reads the parent of every process, because not all kernels list a process's children.
func childrenByParent() map[int][]int {
	children := map[int][]int{}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		parent := int(procField(pid, "status", "PPid: %d"))
		children[parent] = append(children[parent], pid)
	}
	return children
}
