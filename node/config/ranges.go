package config

import (
	"time"

	"github.com/cairn-storage/cairn/internal/units"
)

// Ranges says when the metadata of a bucket is split. The root group's leader uses its own values.
type Ranges struct {
	Size   string        `koanf:"size"`
	Writes int           `koanf:"writes"` // a second
	Window time.Duration `koanf:"window"` // for which they must last
}

const minRangeBytes = 16 << 10

// RangeBytes returns the setting ranges.size. The configuration must be valid.
func (c *Config) RangeBytes() int64 {
	n, _ := units.ParseSize(c.Ranges.Size)
	return n
}

func (c *Config) checkRanges(ps *Problems) {
	if c.RangeBytes() < minRangeBytes {
		ps.addf("ranges.size", "ranges.size %q must be a size of at least 16KiB, such as 4GiB", c.Ranges.Size)
	}
	if c.Ranges.Writes < 1 {
		ps.addf("ranges.writes", "ranges.writes %d must be at least 1", c.Ranges.Writes)
	}
	if c.Ranges.Window < time.Second {
		ps.addf("ranges.window", "ranges.window %v must be at least 1s", c.Ranges.Window)
	}
	if c.NodesPerMetaGroup < 0 {
		ps.addf("nodes_per_meta_group", "nodes_per_meta_group %d must not be negative", c.NodesPerMetaGroup)
	}
}
