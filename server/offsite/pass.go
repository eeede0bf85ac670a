package offsite

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/upload"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxPassTime bounds how long a pass keeps snapshots and deleted data.
	maxPassTime = 12 * time.Hour
	// While space is short, deleted data is kept for shortHold, and not at all below minWritable.
	shortHold   = time.Minute
	minWritable = 256 << 20
)

// upload cuts the cluster, and sends everything of the point except for its manifest.
func (r *run) upload(ctx context.Context, point *archive.Point) error {
	bounded, cancel := context.WithTimeout(ctx, maxPassTime)
	defer cancel()
	defer holdCollection(bounded, r.node)()
	r.meter.Begin("taking snapshots", 0)
	cut := &backup.Cut{}
	defer func() { cut.Release(ctx) }()
	volumes, err := control.CutVolumes(bounded, r.cfg.Volumes, block.Tag{Key: excludeKey, Value: excludeValue}, func() error {
		cut.Release(ctx)
		next, err := r.node.Backups().CutOffsite(bounded)
		cut = cmp.Or(next, cut)
		return err
	})
	if err != nil {
		return err
	}
	view := root.NewView()
	if err := view.Update(cut.Root, 1, true); err != nil {
		return err
	}
	if err := r.describe(bounded, point, view, volumes); err != nil {
		return err
	}
	pass := &upload.Pass{
		Fabric: r.node.Fabric(), Cut: cut, Map: view, Point: point, Location: r.location, Meter: r.meter,
		Series: string(r.newest), Name: newNamer(r.cfg.Store, view), BytesPerSecond: r.cfg.Settings.BytesPerSecond(),
	}
	if !r.mending {
		pass.Previous = r.previous
	}
	err = pass.Run(bounded)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		return upload.Again("the changes took more than 12 hours to send")
	}
	return err
}

// describe fills in what the services know of a point.
func (r *run) describe(ctx context.Context, point *archive.Point, view *root.View, volumes *control.Cut) (err error) {
	if archive.FolderOf(view.Cluster(), r.keys) != r.folder {
		return store.Errorf(store.KindUnavailable, "take an off-site point", "the cluster was recovered meanwhile")
	}
	point.ClusterVersion = uint32(view.Version())
	point.RootKeys = r.cfg.RootKeys()
	point.Volumes = volumes.Snapshots
	for _, id := range slices.Sorted(maps.Keys(volumes.Failed)) {
		point.Gaps = append(point.Gaps, brief(fmt.Sprintf("volume %s may lack recent writes: %v", id, volumes.Failed[id])))
	}
	point.Excluded, err = r.excluded(ctx, view, volumes)
	if err != nil {
		return err
	}
	return r.noteDropped(ctx, view, point.Excluded)
}

// holdCollection keeps the blobs that rows refer to from now on, unless clients need their space.
// Without the hold a pass may fail, but cannot yield a wrong point.
func holdCollection(ctx context.Context, n *node.Node) (release func()) {
	done := n.Store().Reading()
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		defer done()
		for began := time.Now(); retry.Sleep(ctx, 2*time.Second) == nil; {
			space := n.Meter().Space(ctx, 0, capacity.Cached)
			if space.Short && (space.Writable < minWritable || time.Since(began) > shortHold) {
				return
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
