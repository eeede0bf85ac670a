package s3api

import (
	"io"
	"time"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// fillTime is how long a buffer should take to fill. A client that fills one
// of 8 MiB in more gets smaller ones.
const fillTime = 5 * time.Second

// pace reads a body and measures how fast it arrives, leaving out the time in
// which nobody reads.
type pace struct {
	io.Reader
	bytes   int64
	reading time.Duration
}

func (p *pace) Read(b []byte) (int, error) {
	began := time.Now()
	n, err := p.Reader.Read(b)
	p.reading += time.Since(began)
	p.bytes += int64(n)
	return n, err
}

// blobSize returns how large the next blob should be when left bytes of the body
// are still to come: at least least, and no more than that while the pace is unknown.
func (p *pace) blobSize(left int64, least int) int {
	return int(min(max(bytesIn(fillTime, p.bytes, p.reading), int64(least)), left))
}

// bytesIn returns how many bytes pass in d at the rate of n in took, at most a blob's.
func bytesIn(d time.Duration, n int64, took time.Duration) int64 {
	return int64(min(float64(n)/max(took, time.Microsecond).Seconds()*d.Seconds(), frame.Max))
}

// leastBlob returns how small the next blob may be, so that left more bytes fit the number of
// blobs that a body may have. A body whose size is only bounded by left may end soon, so its blobs
// stay small for as long as that is safe.
func leastBlob(left int64, blobs int, bounded bool) int {
	may := int64(machine.MaxRefs - blobs)
	least := (left + may - 1) / may
	if bounded {
		least = left - (may-1)*frame.Max
	}
	return int(min(max(least, ownUpload), left, frame.Max))
}
