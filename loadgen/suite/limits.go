package suite

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"errors"
	"hash"
	"os"
	"time"

	"github.com/cairn-storage/cairn/loadgen"
)

// Limits are what the machine gives at best, to read other figures by.
type Limits struct {
	MD5    float64 `json:"md5_gb_per_s"`    // of one core
	SHA256 float64 `json:"sha256_gb_per_s"` // of one core
	Fsync  float64 `json:"fsync_4kib_ms"`   // median of a write of 4 KiB and its fsync
}

// MeasureLimits measures this host, and the disk of dir.
func MeasureLimits(dir string) (Limits, error) {
	fsync, err := fsyncTime(dir)
	return Limits{MD5: hashSpeed(md5.New()), SHA256: hashSpeed(sha256.New()), Fsync: fsync}, err
}

// hashSpeed returns the best of some rounds, in GB a second: others on the
// machine only make it slower.
func hashSpeed(h hash.Hash) (best float64) {
	b := make([]byte, 8<<20)
	for range 10 {
		began := time.Now()
		h.Write(b)
		best = max(best, float64(len(b))/1e9/time.Since(began).Seconds())
	}
	return best
}

// fsyncTime returns the median time of a synced append in dir, in milliseconds.
func fsyncTime(dir string) (ms float64, err error) {
	f, err := os.CreateTemp(dir, "limits-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	b := make([]byte, 4<<10)
	took, err := loadgen.Run(context.Background(), 1, 301, func(context.Context, int) error {
		_, err := f.Write(b)
		return errors.Join(err, f.Sync())
	})
	return float64(took.Quantile(0.5).Microseconds()) / 1e3, err
}
