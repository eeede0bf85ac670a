package cli

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
)

// processUsage returns the CPU and memory of a process on this machine.
func processUsage(pid int) (u client.ResourceUsage, err error) {
	var cpu unix.Timespec
	if err := unix.ClockGettime(cpuClock(pid), &cpu); err != nil {
		return u, fmt.Errorf("CPU of process %d: %w", pid, err)
	}
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid)) // proc(5): its size, what is resident, …
	if err != nil {
		return u, err
	}
	var size, resident uint64
	if _, err := fmt.Sscan(string(b), &size, &resident); err != nil {
		return u, err
	}
	u.CPUSeconds, u.RSS = time.Duration(cpu.Nano()).Seconds(), resident*uint64(os.Getpagesize())
	u.Processes = []client.ProcessUsage{{PID: uint32(pid)}}
	return u, nil
}

// cpuClock names the clock of a process's CPU time, as clock_getcpuclockid(3) does. /proc
// has the same time in hundredths of a second, which is too coarse for a short phase.
func cpuClock(pid int) int32 { return int32(^pid<<3 | 2) }
