package single

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/pointstore"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// Contents lists the resources that can be restored from a point. listed reports whether to include
// those of a kind in the account of a canonical id.
func Contents(ctx context.Context, point *archive.Point, machines []store.Machine, listed func(store.Kind, string) bool) (*client.OffsiteContents, error) {
	contents, err := point.Open(ctx)
	if err != nil {
		return nil, err
	}
	source := pointstore.New(contents, machines)
	names, err := catalog.New(source).Names(ctx, control.Operator)
	if err != nil {
		return nil, err
	}
	list := &client.OffsiteContents{OffsitePoint: point.Describe(), Buckets: []string{}, Volumes: []string{}, Filesystems: []string{}}
	entries := contents.Map.Namespaces()
	for _, ns := range contents.Namespaces() {
		if ns.Kind() != store.KindBlock && !listed(ns.Kind(), entries[ns].Owner) { // a family may have several owners
			continue
		}
		switch ns.Kind() {
		case store.KindObject:
			if b, err := bucket.Open(entries[ns]); err != nil || !b.Has(bucket.FieldDirectory) { // else a filesystem has its data
				list.Buckets = append(list.Buckets, entries[ns].Name)
			}
		case store.KindFile:
			list.Filesystems = append(list.Filesystems, entries[ns].Name)
		case store.KindBlock:
			ids, err := volumesOf(ctx, source, ns, listed)
			if err != nil {
				return nil, err
			}
			orphans, err := snapshotsWithout(ctx, source, ns, ids, listed)
			if err != nil {
				return nil, err
			}
			list.Volumes = append(list.Volumes, orphans...)
			for _, id := range ids {
				list.Volumes = append(list.Volumes, cmp.Or(names[id], id.String()))
			}
		}
	}
	slices.Sort(list.Buckets)
	slices.Sort(list.Volumes)
	slices.Sort(list.Filesystems)
	return list, nil
}

// snapshotsWithout returns the IDs of a family's snapshots that are of none of its volumes.
func snapshotsWithout(ctx context.Context, source store.Store, family store.NS, volumes []catalog.VolumeID, listed func(store.Kind, string) bool) (ids []string, err error) {
	for page := (&machine.Snapshots{More: true}); page.More; {
		page, err = machine.NewClient(source).Snapshots(ctx, family, 0, page.Next, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, s := range page.Snapshots {
			if s.State == machine.SnapshotCompleted && listed(store.KindBlock, s.Owner) && !slices.Contains(volumes, catalog.VolumeID{Family: family, Branch: s.Branch}) {
				ids = append(ids, catalog.SnapshotID{Family: family, Number: s.ID}.String())
			}
		}
	}
	return ids, nil
}

func volumesOf(ctx context.Context, source store.Store, family store.NS, listed func(store.Kind, string) bool) (ids []catalog.VolumeID, _ error) {
	var after machine.Branch
	for {
		page, err := machine.NewClient(source).Volumes(ctx, family, after, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, v := range page.Volumes {
			after = v.Branch
			if (v.State == machine.VolumeActive || v.State == machine.VolumeRecoverable) && listed(store.KindBlock, v.User) {
				ids = append(ids, catalog.VolumeID{Family: family, Branch: v.Branch})
			}
		}
		if !page.More {
			return ids, nil
		}
	}
}
