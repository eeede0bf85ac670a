package manage

import (
	"strconv"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// throughputOf returns how fast a filesystem may be.
func throughputOf(l *catalog.Load) *client.FilesystemThroughput {
	return &client.FilesystemThroughput{
		Mode: l.Name(), ProvisionedMiB: l.MiBps, BytesPerSecond: l.Rate,
		Credits: l.Credits, BurstSeconds: int64(l.Lasts.Seconds()), MeteredBytes: l.Spent,
	}
}

// wantedThroughput reads what a request asks for: a mode, or MiB a second to provision.
func wantedThroughput(s string) (mode string, rate float64) {
	if rate, err := strconv.ParseFloat(s, 64); err == nil && rate != 0 {
		return catalog.Provisioned, rate
	}
	return s, 0
}
