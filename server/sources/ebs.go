package sources

import (
	"context"

	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/internal/tally"
)

// Volumes is the source of the volumes that a host serves. As on AWS's Nitro instances, a
// minute's total is one sample.
func Volumes(h *host.Host) monitor.Source {
	return func(_ context.Context, emit monitor.Emit) error {
		for id, a := range h.TakeActivity() {
			r := resource{emit: emit, owner: a.User, namespace: "AWS/EBS"}.by("VolumeId", id.String())
			r.samples("VolumeReadOps", metric.Count, tally.Of(float64(a.Reads)))
			r.samples("VolumeWriteOps", metric.Count, tally.Of(float64(a.Writes)))
			r.samples("VolumeReadBytes", metric.Bytes, tally.Of(float64(a.ReadBytes)))
			r.samples("VolumeWriteBytes", metric.Bytes, tally.Of(float64(a.WriteBytes)))
			r.samples("VolumeTotalReadTime", metric.Seconds, tally.Of(a.ReadTime.Seconds()))
			r.samples("VolumeTotalWriteTime", metric.Seconds, tally.Of(a.WriteTime.Seconds()))
			r.samples("VolumeIdleTime", metric.Seconds, tally.Of(a.Idle.Seconds()))
			r.samples("VolumeQueueLength", metric.Count, tally.Of(queueLength(a)))
			r.samples("BurstBalance", metric.Percent, tally.Of(100*a.Balance))
		}
		return nil
	}
}

// queueLength is the mean, by Little's law. Requests that hang have no time yet, so where none
// has ended it is those that wait.
func queueLength(a *host.Activity) float64 {
	if a.Reads+a.Writes == 0 || a.Span <= 0 {
		return float64(a.Queue)
	}
	return (a.ReadTime + a.WriteTime).Seconds() / a.Span.Seconds()
}
