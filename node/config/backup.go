package config

import "time"

// Backup is the schedule of metadata backups. It is off without a target.
type Backup struct {
	Target   string        `koanf:"target"`
	Endpoint string        `koanf:"endpoint"`
	Interval time.Duration `koanf:"interval"`
	Keep     int           `koanf:"keep"`
}
