package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// entry is a manifest in a listing.
type entry struct {
	folder string
	id     PointID
}

// entries lists the manifests of the folders that begin with a prefix, oldest first.
func (a Archive) entries(ctx context.Context, prefix string) (all []entry, err error) {
	err = a.Store.List(ctx, pointPrefix+prefix, func(name string, _ int64) error {
		folder, id, _ := strings.Cut(strings.TrimPrefix(name, pointPrefix), "/")
		e := entry{folder, PointID(id)}
		if !e.id.Time().IsZero() {
			all = append(all, e)
		}
		return nil
	})
	slices.SortFunc(all, func(x, y entry) int { return cmp.Compare(x.id, y.id) })
	return all, err
}

func (a Archive) pointOf(ctx context.Context, e entry) (*Point, error) {
	in, err := New(a.Store, e.folder, a.keys)
	if err != nil {
		return nil, err
	}
	return in.Point(ctx, e.id)
}

// PointIDs lists the points of the archive's folder, oldest first.
func (a Archive) PointIDs(ctx context.Context) (ids []PointID, err error) {
	all, err := a.entries(ctx, a.Folder+"/")
	for _, e := range all {
		ids = append(ids, e.id)
	}
	return ids, err
}

// LatestEra returns the highest restore generation in which a cluster with the archive's cluster key has a point.
func (a Archive) LatestEra(ctx context.Context) (latest store.Era, _ error) {
	all, err := a.entries(ctx, a.lineage())
	for _, e := range all {
		era, _ := strconv.ParseUint(e.folder[strings.LastIndex(e.folder, "-")+1:], 10, 8)
		latest = max(latest, store.Era(era))
	}
	return latest, err
}

// DescribeAll lists the points of all folders with the archive's cluster key, oldest first.
func (a Archive) DescribeAll(ctx context.Context) ([]client.OffsitePoint, error) {
	all, err := a.entries(ctx, a.lineage())
	points := []client.OffsitePoint{}
	for _, e := range all {
		p, err := a.pointOf(ctx, e)
		switch damage := DamageOf(err); {
		case err == nil:
			points = append(points, p.Describe())
		case damage != nil && damage.Missing: // it has just expired
		case damage != nil || store.Is(err, store.KindUnknownFormat) || errors.Is(err, errOtherKey):
			points = append(points, client.OffsitePoint{ID: string(e.id), Folder: e.folder, Taken: e.id.Time(), Gaps: []string{err.Error()}})
		default:
			return nil, err
		}
	}
	return points, err
}

// Find returns the point with an ID, in any folder with the archive's cluster key. Without an ID it is the
// newest complete point, provided that it belongs to a cluster, whose ID is in hex. Otherwise a
// restored cluster has written to the target, and only a person knows whether that was a rehearsal.
func (a Archive) Find(ctx context.Context, id, cluster string) (*Point, error) {
	all, err := a.entries(ctx, a.lineage())
	if err != nil {
		return nil, err
	}
	failure := &store.Error{Op: "find point", Kind: store.KindNotFound, Resource: id, Hint: "choose one of `cairn offsite list` with --point"}
	for _, e := range slices.Backward(all) {
		switch {
		case id == string(e.id):
			return a.pointOf(ctx, e)
		case id != "" || e.id.Partial():
		case strings.HasPrefix(e.folder, fmt.Sprintf("%s-%.*s", labelOf(a.keys), 2*folderIDBytes, cluster)):
			p, err := a.pointOf(ctx, e)
			if DamageOf(err) != nil {
				return nil, fmt.Errorf("%w; %s", err, failure.Hint)
			}
			return p, err
		default:
			failure.Kind = store.KindConflict
			failure.Err = fmt.Errorf("the newest one, %s, is of another cluster, before or after a restore", e.id)
			failure.Hint = "use the recovery kit of that cluster, or " + failure.Hint
			return nil, failure
		}
	}
	if len(all) == 0 {
		failure.Err = fmt.Errorf("%s has no point with this cluster's key", a.Store.Where(""))
		failure.Hint = "check the target and the kit; if the points were deleted from a versioned bucket, use --as-of"
	}
	return nil, failure
}
