package restore

import (
	"cmp"
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// namespaceLoader restores the rows and blobs of one namespace.
type namespaceLoader struct {
	Cluster
	from   *archive.Contents
	ns     store.NS
	name   archive.Namer
	blobs  *blobLoader
	meter  *record.Meter
	report Report
}

// load returns an [archive.Damage] if the namespace cannot be restored.
func (l *namespaceLoader) load(ctx context.Context, ranges []*pb.RangeRow) error {
	rows, err := l.Rows.BeginImport(ctx, ranges)
	if err != nil {
		return err
	}
	if !rows.Arrived() {
		if err := l.copy(ctx, rows); err != nil {
			return err
		}
	}
	return rows.Finish(ctx, store.Time(l.from.TakenMs))
}

func (l *namespaceLoader) copy(ctx context.Context, rows *meta.Import) error {
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(blobsAtOnce)
	visit := func(key, value []byte) error {
		if err := rows.Add(ctx, key, value); err != nil {
			return err
		}
		l.meter.Add(1, int64(len(value)))
		_, what, refs, err := meta.RefsOfExported(l.Machines, key, value)
		for _, ref := range refs {
			work.Go(func() error { return l.loadBlob(ctx, what, ref) })
		}
		return cmp.Or(err, ctx.Err())
	}
	err := l.from.Scan(ctx, l.ns, visit, func(damage *archive.Damage) bool {
		first, last, ok := damage.ObjectKeys()
		if ok {
			work.Go(func() error { return l.lost(ctx, fmt.Sprintf("keys %q to %q", first, last), damage) })
		}
		return ok
	})
	return cmp.Or(work.Wait(), err)
}

func (l *namespaceLoader) loadBlob(ctx context.Context, what string, ref store.Ref) error {
	err := l.blobs.load(ctx, archive.Whole(ref))
	if damage := archive.DamageOf(err); damage != nil {
		return l.lost(ctx, what, damage)
	}
	return err
}

func (l *namespaceLoader) lost(ctx context.Context, what string, damage *archive.Damage) error {
	return l.report(fmt.Sprintf("%s: %v", l.name(ctx, l.ns, what), damage))
}
