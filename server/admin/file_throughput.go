package admin

import (
	"strconv"

	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// FilesystemThroughput is how much mounts may read and write of a filesystem. What they read counts
// a third.
type FilesystemThroughput struct {
	Mode string `json:"mode"` // elastic: there is no limit, and nothing else to tell; bursting; provisioned
	// Provisioned is what was asked for, in MiB a second.
	Provisioned float64 `json:"provisioned,omitempty"`
	Rate        uint64  `json:"rate,omitempty"` // bytes a second, at present
	// Credits are the bytes that can be moved beyond the base rate, and Lasts for how many seconds
	// of full speed they do.
	Credits uint64 `json:"credits,omitempty"`
	Lasts   int64  `json:"lasts,omitempty"`
	Metered uint64 `json:"metered,omitempty"` // bytes since there first was a limit
}

// throughputOf returns how fast a filesystem may be.
func throughputOf(l *catalog.Load) *FilesystemThroughput {
	return &FilesystemThroughput{l.Name(), l.MiBps, l.Rate, l.Credits, int64(l.Lasts.Seconds()), l.Spent}
}

// wantedThroughput reads what a request asks for: a mode, or MiB a second to provision.
func wantedThroughput(s string) (mode string, rate float64) {
	if rate, err := strconv.ParseFloat(s, 64); err == nil && rate != 0 {
		return catalog.Provisioned, rate
	}
	return s, 0
}
