package cli

import (
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/loadgen"
)

// processUsage returns the CPU and memory of processes on this machine.
func processUsage(pids ...int) (client.ResourceUsage, error) {
	used, err := loadgen.ProcessUsage(pids...)
	u := client.ResourceUsage{CPUSeconds: used.CPU.Seconds(), RSS: used.RSS}
	for _, pid := range pids {
		u.Processes = append(u.Processes, client.ProcessUsage{PID: uint32(pid)})
	}
	return u, err
}
