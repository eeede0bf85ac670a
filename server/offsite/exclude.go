package offsite

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	object "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A bucket, volume or filesystem with this tag is left out.
const (
	excludeKey   = "cairn-offsite"
	excludeValue = "exclude"
)

// excluded describes the namespaces that are left out. One whose tags cannot be read is backed up.
func (r *run) excluded(ctx context.Context, view *root.View, volumes *control.Cut) (map[uint64]string, error) {
	all := map[uint64]string{}
	buckets := bucket.NewRegistry(r.cfg.Store)
	for ns, entry := range view.Namespaces() {
		switch {
		case entry.Kind == store.NameBucket && bucketExcluded(buckets, entry):
			all[uint64(ns)] = "bucket " + entry.Name
		case entry.Kind == store.NameFilesystem && filesystemExcluded(entry):
			all[uint64(ns)] = "filesystem " + entry.Name
		}
	}
	if len(volumes.Excluded) == 0 {
		return all, nil
	}
	names, err := r.cfg.Volumes.Names(ctx, control.Operator)
	for family, ids := range volumes.Excluded {
		var members []string
		for _, id := range ids {
			members = append(members, "volume "+cmp.Or(names[id], id.String()))
		}
		all[uint64(family)] = strings.Join(members, ", ")
	}
	return all, err
}

// maxDropped bounds the resources that the record names.
const maxDropped = 100

// noteDropped records the resources that the previous point had and that a tag now leaves out. More
// people may tag than may decide about backups, so the cluster warns until an operator accepts it.
func (r *run) noteDropped(ctx context.Context, view *root.View, excluded map[uint64]string) error {
	if len(excluded)+len(r.state.Unaccepted) == 0 {
		return nil
	}
	var dropped []uint64
	entries := view.Namespaces()
	for ns, what := range excluded {
		known := r.previous != nil && r.previous.Excluded[ns] != ""
		if !known && !entries[store.NS(ns)].Created.Std().After(r.newest.Time()) {
			r.cfg.Logger.Warn("a tag has ended the off-site backup of a resource", "resource", what)
			dropped = append(dropped, ns)
		}
	}
	return r.change(ctx, func(state *record.Record) {
		all := map[uint64]string{}
		maps.Copy(all, state.Unaccepted)
		if len(all) < maxDropped { // else there may be others
			maps.DeleteFunc(all, func(ns uint64, _ string) bool { return excluded[ns] == "" })
		}
		for _, ns := range dropped {
			if len(all) < maxDropped {
				all[ns] = brief(excluded[ns])
			}
		}
		state.Unaccepted = all
	})
}

// ForgetExcluded accepts that tags have ended the backup of some resources.
func (s *Service) ForgetExcluded(ctx context.Context) error {
	at, err := s.site()
	if err != nil {
		return err
	}
	_, err = at.update(ctx, func(r *record.Record) error {
		r.Unaccepted = nil
		return nil
	})
	return err
}

func bucketExcluded(buckets *bucket.Registry, entry store.Name) bool {
	b, err := buckets.Of(entry)
	if err != nil {
		return false
	}
	tags, err := b.Tags()
	return err == nil && slices.Contains(tags, object.Pair{Name: excludeKey, Value: excludeValue})
}

func filesystemExcluded(entry store.Name) bool {
	settings, err := catalog.Of(entry).Settings()
	return err == nil && slices.Contains(settings.Tags, catalog.Tag{Key: excludeKey, Value: excludeValue})
}
