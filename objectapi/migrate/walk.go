package migrate

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// maxFailuresInARow is how many versions may fail with temporary errors before the run gives up.
const maxFailuresInARow = 20

// errChanged says that the source no longer has a version as it was listed.
var errChanged = permanent{errors.New("it changed in the source")}

// errConflict says that the cluster has another object in a version's place, which the run may not replace.
var errConflict = permanent{errors.New("the cluster has another object in its place, which is not from this source and is kept")}

func (b *bucket) sourceListing() *listing {
	return &listing{Migration: b.Migration, store: b.From, bucket: b.name, versions: b.versioning != "", metadata: b.listsTags}
}

func (b *bucket) clusterListing() *listing {
	return &listing{Migration: b.Migration, store: b.cluster(), bucket: b.target, versions: true, header: http.Header{wire.ImportHeader: {"list"}}}
}

// syncObjects makes the cluster's imported versions equal to the source's. It removes none until
// both listings have ended and it knows how many that would be.
func (b *bucket) syncObjects(ctx context.Context) error {
	stale := &removals{}
	defer stale.close()
	tasks, listing := errgroup.WithContext(ctx)
	tasks.SetLimit(b.Parallel + 1)
	tasks.Go(func() error {
		return b.join(listing, func(source, cluster []version, again bool) {
			p := compare(source, cluster)
			stale.observe(p, again)
			if p.yieldToClient(source, cluster) {
				b.Report(b.about(pair{from: &source[0]}, "conflict", errConflict.Error()))
			}
			b.returns.observe(p, b.record.Synced)
			b.start(listing, tasks, p, stale)
		})
	})
	if err := tasks.Wait(); err != nil {
		return err
	}
	if !b.unproven && (stale.gone > 0 || b.sawOlder.Load()) {
		if err := b.reassess(ctx); err != nil {
			return err
		}
	}
	if err := b.removeAll(ctx, stale); err != nil {
		return err
	}
	if skipped := stale.served.Load() - stale.late; skipped > 0 {
		b.omit("changed", "the source serves %d versions that it did not list, so its listing may lack others; if they were written meanwhile, run the command again", skipped)
	}
	return nil
}

// join calls visit for each key of either side. again says that it has already passed the cluster's versions of that key.
func (b *bucket) join(ctx context.Context, visit func(source, cluster []version, again bool)) error {
	cluster := b.clusterListing()
	next := func() ([]version, error, bool) { return nil, nil, false }
	if b.exists {
		var stop func()
		next, stop = iter.Pull2(cluster.keys(ctx))
		defer stop()
	}
	ahead, err, _ := next()
	last := ""
	for source, sourceErr := range b.sourceListing().keys(ctx) {
		if sourceErr != nil {
			return fmt.Errorf("list the source: %w", sourceErr)
		}
		key := source[0].Key
		for ; ahead != nil && ahead[0].Key < key; ahead, err, _ = next() {
			visit(nil, ahead, false)
		}
		var same []version
		switch {
		case err != nil:
		case ahead != nil && ahead[0].Key == key:
			same = ahead
			ahead, err, _ = next()
		case key <= last && b.exists: // some stores list directory by directory
			same, err = cluster.versionsOf(ctx, key)
		}
		if err != nil {
			break
		}
		visit(source, same, key <= last)
		last = max(last, key)
	}
	for ; ahead != nil && err == nil; ahead, err, _ = next() {
		visit(nil, ahead, false)
	}
	if err != nil {
		return fmt.Errorf("list the cluster: %w", err)
	}
	return nil
}

// start begins the work on one key. It blocks while all tasks are busy.
func (b *bucket) start(ctx context.Context, tasks *errgroup.Group, p plan, stale *removals) {
	if ctx.Err() != nil {
		return
	}
	for _, x := range p.kept {
		b.Progress.passed(x.from, &b.Progress.Unchanged)
		if !x.from.sameAs(x.to) {
			b.Report(b.about(x, "conflict", errConflict.Error()))
		} else if b.locked && !x.from.marker() {
			tasks.Go(func() error { return b.settle(ctx, x, b.checkLock(ctx, x)) })
		}
	}
	for _, x := range p.present {
		if a, known := listedAttributes(x.from); x.from.marker() || known && a.equal(importedAttributes(x.to)) {
			b.Progress.passed(x.from, &b.Progress.Unchanged)
		} else {
			tasks.Go(func() error { return b.settle(ctx, x, b.update(ctx, x)) })
		}
	}
	if len(p.stale) == 0 {
		for _, x := range p.copy {
			tasks.Go(func() error { return b.settle(ctx, x, b.copy(ctx, x)) })
		}
		return
	}
	// A version is removed after its successors have arrived, or an older one would be current meanwhile.
	tasks.Go(func() error {
		for _, x := range p.copy {
			if err := b.copy(ctx, x); err != nil {
				p.stale, err = nil, b.settle(ctx, x, err)
				if err != nil {
					return err
				}
			}
		}
		return stale.add(p.stale)
	})
}

// settle records a version's failure, and returns it if it will recur for all others.
func (b *bucket) settle(ctx context.Context, x pair, err error) error {
	switch {
	case err == nil:
		b.failuresInARow.Store(0)
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, errChanged):
		b.Progress.passed(x.from, &b.Progress.Changed)
		b.Report(b.about(x, "changed", "the source does not serve it as it listed it; if it was written meanwhile, run the command again"))
		return nil
	case errors.Is(err, errConflict):
		b.Progress.passed(x.from, &b.Progress.Unchanged)
		b.Report(b.about(x, "conflict", err.Error()))
		return nil
	case s3client.Status(err) != 0 && outbound.Classify(s3client.Status(err), s3client.Code(err)) == outbound.Setup,
		superseded(err), temporary(err) && b.failuresInARow.Add(1) >= maxFailuresInARow:
		return err
	}
	b.failed.Store(true)
	if x.from != nil {
		b.Progress.passed(x.from, &b.Progress.Failed)
	} else {
		b.Progress.Failed.Add(1)
	}
	f := b.about(x, "object", err.Error())
	f.Failed = true
	b.Report(f)
	return nil
}

// sourceRequest returns a request for a version in the source.
func (b *bucket) sourceRequest(method string, v *version, subresource string) s3client.Request {
	r := s3client.Request{Method: method, Bucket: b.name, Key: v.Key, Query: query(subresource), Header: http.Header{}}
	if b.versioning != "" {
		r.Query.Set("versionId", v.ID)
	}
	return r
}

// clusterRequest returns a request for the pair's copy, or one that makes it.
func (b *bucket) clusterRequest(method string, x pair, subresource string) s3client.Request {
	r := s3client.Request{Method: method, Bucket: b.target, Query: query(subresource), Header: http.Header{}}
	r.Header.Set(wire.ImportHeader, wire.Format(x.describe()))
	if x.to == nil {
		r.Key = x.from.Key
		return r
	}
	r.Key = x.to.Key
	r.Query.Set("versionId", x.to.ID)
	return r
}
