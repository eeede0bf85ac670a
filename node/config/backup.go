package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

// Backup is the schedule of metadata backups. It is off without a target.
type Backup struct {
	Target   string        `koanf:"target"`
	Endpoint string        `koanf:"endpoint"`
	Interval time.Duration `koanf:"interval"`
	Keep     int           `koanf:"keep"`
}

// Validate reports what is wrong.
func (b *Backup) Validate() (err error) {
	rest, isBucket := strings.CutPrefix(b.Target, "s3://")
	if bucket, _, _ := strings.Cut(rest, "/"); b.Target != "" && !filepath.IsAbs(b.Target) && (!isBucket || bucket == "") {
		err = fmt.Errorf("backup.target %q must be an absolute path or s3://BUCKET/PREFIX", b.Target)
	}
	if b.Interval < time.Second {
		err = errors.Join(err, fmt.Errorf("backup.interval %v must be at least 1s; write a unit, as in 6h", b.Interval))
	}
	if b.Keep < 1 {
		err = errors.Join(err, fmt.Errorf("backup.keep %d must be at least 1", b.Keep))
	}
	return err
}
