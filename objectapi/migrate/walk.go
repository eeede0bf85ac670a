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
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// maxFailuresInARow is how many versions may fail with temporary errors before the run gives up.
const maxFailuresInARow = 20

// errChanged says that the source no longer has a version as it was listed.
var errChanged = permanent{errors.New("it changed in the source")}

func (b *bucket) sourceListing() *listing {
	return &listing{Migration: b.Migration, store: b.From, bucket: b.name, versions: b.versioning != "", metadata: b.minio}
}

func (m *Migration) clusterListing(name string) *listing {
	return &listing{Migration: m, store: m.To, bucket: name, versions: true, header: http.Header{wire.ImportHeader: {"list"}}}
}

// syncObjects makes the cluster's imported versions equal to the source's.
func (b *bucket) syncObjects(ctx context.Context) error {
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.SetLimit(b.Parallel + 1)
	tasks.Go(func() error {
		return b.join(ctx, func(source, cluster []version) { b.start(ctx, tasks, compare(source, cluster)) })
	})
	return tasks.Wait()
}

// join calls visit for each key of either side.
func (b *bucket) join(ctx context.Context, visit func(source, cluster []version)) error {
	cluster := b.clusterListing(b.name)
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
			visit(nil, ahead)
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
		visit(source, same)
		last = max(last, key)
	}
	for ; ahead != nil && err == nil; ahead, err, _ = next() {
		visit(nil, ahead)
	}
	if err != nil {
		return fmt.Errorf("list the cluster: %w", err)
	}
	return nil
}

// start begins the work on one key. It blocks while all tasks are busy.
func (b *bucket) start(ctx context.Context, tasks *errgroup.Group, p plan) {
	if ctx.Err() != nil {
		return
	}
	for _, x := range p.kept {
		b.Progress.passed(x.from, &b.Progress.Unchanged)
		if !x.from.sameAs(x.to) {
			b.Report(Finding{Bucket: b.name, Key: x.from.Key, Problem: "it was written in the cluster too, and the cluster's object is kept"})
		}
	}
	for _, x := range p.present {
		if a, known := listedAttributes(x.from); x.from.marker() || known && a == importedAttributes(x.to) {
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
				if p.stale, err = nil, b.settle(ctx, x, err); err != nil {
					return err
				}
			}
		}
		for _, x := range p.stale {
			if err := b.settle(ctx, pair{to: x.to}, b.remove(ctx, x)); err != nil {
				return err
			}
		}
		return nil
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
		return nil
	case s3client.Status(err) != 0 && outbound.Classify(s3client.Status(err), codeOf(err)) == outbound.Setup,
		temporary(err) && b.failuresInARow.Add(1) >= maxFailuresInARow:
		return err
	}
	b.failed.Store(true)
	f := Finding{Bucket: b.name, Problem: err.Error(), Failed: true}
	if x.from != nil {
		f.Key, f.Version = x.from.Key, x.from.ID
		b.Progress.passed(x.from, &b.Progress.Failed)
	} else {
		f.Key, f.Version = x.to.Key, x.to.Imported.Source
		b.Progress.Failed.Add(1)
	}
	if f.Version == nullID {
		f.Version = ""
	}
	b.Report(f)
	return nil
}

// remove deletes a version from the cluster that the source no longer has.
func (b *bucket) remove(ctx context.Context, x pair) error {
	if id := x.to.Imported.Source; x.from == nil && id != machine.ExpiredSource {
		_, err := b.do(ctx, b.From, b.sourceRequest(http.MethodHead, &version{Key: x.to.Key, ID: id}, ""), nil)
		switch status := s3client.Status(err); {
		case err == nil, status == http.StatusMethodNotAllowed: // which is the response for a delete marker
			return nil
		case status != http.StatusNotFound:
			return fmt.Errorf("ask the source whether it is deleted: %w", err)
		}
	}
	// The source has lifted any hold or bypassed any retention in order to delete it.
	have := importedAttributes(x.to)
	want := have
	want.hold = false
	err := b.setAttributes(ctx, x, have, want)
	if err == nil {
		err = b.write(ctx, b.clusterRequest(http.MethodDelete, x, ""))
	}
	if err != nil {
		return fmt.Errorf("it is deleted in the source, but not in the cluster: %w", err)
	}
	b.Progress.Removed.Add(1)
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
	r := s3client.Request{Method: method, Bucket: b.name, Query: query(subresource), Header: http.Header{}}
	r.Header.Set(wire.ImportHeader, wire.Format(x.describe()))
	if x.to == nil {
		r.Key = x.from.Key
		return r
	}
	r.Key = x.to.Key
	r.Query.Set("versionId", x.to.ID)
	if b.locked {
		r.Header.Set("X-Amz-Bypass-Governance-Retention", "true")
	}
	return r
}
