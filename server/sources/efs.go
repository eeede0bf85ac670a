package sources

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/store"
)

func efs(emit monitor.Emit, f *catalog.Filesystem) resource {
	return resource{emit: emit, owner: f.Owner, namespace: "AWS/EFS"}.by("FileSystemId", f.ID())
}

var trafficKinds = [...]string{traffic.Read: "DataReadIOBytes", traffic.Write: "DataWriteIOBytes", traffic.Metadata: "MetadataIOBytes"}

// Mounts is the source of the filesystems whose mounts have called this process. Mounts renew
// their sessions, so those that do nothing else are among them.
func Mounts(files *catalog.Catalog, c *traffic.Counter) monitor.Source {
	return func(ctx context.Context, emit monitor.Emit) (failed error) {
		for ns, u := range c.Take() {
			f, err := files.Find(ctx, u.Name)
			if err == nil && f.NS == ns && !f.Deleting {
				r := efs(emit, f)
				for kind, bytes := range u.Bytes {
					r.samples(trafficKinds[kind], metric.Bytes, bytes)
					r.samples("TotalIOBytes", metric.Bytes, bytes)
				}
				err = measureLoad(ctx, files, f, r)
			}
			if err != nil && !store.Is(err, store.KindNotFound) {
				failed = fmt.Errorf("measure filesystem %s: %w", u.Name, err)
			}
		}
		return failed
	}
}

func measureLoad(ctx context.Context, files *catalog.Catalog, f *catalog.Filesystem, r resource) error {
	l, err := files.Load(ctx, f)
	if err != nil {
		return err
	}
	r.level("ClientConnections", metric.Count, float64(l.Mounts))
	if l.Limited() {
		r.level("PermittedThroughput", metric.BytesPerSecond, float64(l.Rate))
	}
	if l.Mode == catalog.Bursting {
		r.level("BurstCreditBalance", metric.Bytes, float64(l.Credits))
	}
	return nil
}

// Filesystems is the survey of what filesystems hold, and of how far their replicas lag.
func Filesystems(files *catalog.Catalog) monitor.Survey {
	return monitor.Survey{
		Name: "filesystems", Every: 15 * time.Minute, Of: store.NameFilesystem,
		MeasureOne: func(ctx context.Context, n store.Name, emit monitor.Emit) (volatile bool, err error) {
			f := catalog.Of(n)
			s, err := f.Settings()
			if err == nil {
				err = measureFilesystem(ctx, files, f, efs(emit, f))
			}
			if store.Is(err, store.KindNotFound) { // it is being made or deleted
				return true, nil
			}
			return err == nil && s.Replication != nil, err
		},
	}
}

var storageClasses = [...]string{machine.TierStandard: "Standard", machine.TierIA: "IA", machine.TierArchive: "Archive"}

func measureFilesystem(ctx context.Context, files *catalog.Catalog, f *catalog.Filesystem, r resource) error {
	l, err := files.Load(ctx, f)
	if err != nil {
		return err
	}
	tiers, err := files.Tiers(ctx, f, l.Data)
	if err != nil {
		return err
	}
	r.by("StorageClass", "Total").level("StorageBytes", metric.Bytes, float64(l.Data))
	for tier, name := range storageClasses {
		r.by("StorageClass", name).level("StorageBytes", metric.Bytes, float64(tiers[tier]))
	}
	if s, err := f.Settings(); err != nil || s.Replication == nil {
		return err
	}
	_, to, replica, err := files.Replicated(ctx, f)
	if err == nil && to != nil && replica != nil && replica.Taken != 0 {
		r.by("DestinationFileSystemId", to.ID()).level("TimeSinceLastSync", metric.Seconds, max(files.Now().Sub(replica.Taken.Std()), 0).Seconds())
	}
	return err
}
