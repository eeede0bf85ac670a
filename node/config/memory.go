package config

import (
	"fmt"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/cairn-storage/cairn/internal/units"
)

const mib = 1 << 20

// minMemory is the least that the budgets can be sized for.
const minMemory = 512 * mib

// Budgets are the bounds that follow from the setting memory. Sizes are in bytes.
type Budgets struct {
	S3Requests int   // that run at once
	Transfers  int64 // buffers of S3 uploads, and as much again for downloads
	Bodies     int64 // request documents, and as much again for the data that mounts and EBS clients send
	Selects    int64
	Volumes    int64 // the read cache, and as much again for writes that are not in blobs yet
	NBD        int64 // payloads of requests
}

// Budgets divides the node's memory. They do not add up to all of it, because the engine and the
// Go runtime need the rest. The configuration must be valid.
func (c *Config) Budgets() Budgets {
	total, _ := c.memory()
	part := func(divisor, least, most int64) int64 { return min(max(total/divisor, least), most) }
	return Budgets{
		S3Requests: int(part(mib, 512, 8192)),
		Transfers:  part(64, 32*mib, 1024*mib),
		Bodies:     part(8, 64*mib, 1024*mib),
		Selects:    part(8, 160*mib, 2048*mib),
		Volumes:    part(16, 48*mib, 4096*mib),
		NBD:        part(8, 64*mib, 1024*mib),
	}
}

// memory returns the setting in bytes, or its default.
func (c *Config) memory() (int64, error) {
	if c.Memory == "" {
		return defaultMemory(), nil
	}
	n, err := units.ParseSize(c.Memory)
	if err != nil || n < minMemory {
		return minMemory, fmt.Errorf("memory %q must be a size of at least 512MiB, such as 4GiB", c.Memory)
	}
	return n, nil
}

// defaultMemory is the limit of the process's cgroup. Without one, most of the machine is left to
// the page cache and to other programs.
func defaultMemory() int64 {
	machine, _ := memlimit.FromSystem()
	if limit, err := memlimit.FromCgroup(); err == nil && limit < machine {
		return int64(limit)
	}
	return int64(machine / 4)
}
