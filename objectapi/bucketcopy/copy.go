// Package bucketcopy copies the versions of a bucket in one store to a bucket in another, to restore
// them from an off-site point.
//
// Versions keep their ids, times, ETags, checksums, metadata and tags. Data is copied as it is stored
// and only its key is wrapped again, so SSE-C objects need no client's key. Retention, legal holds and
// ACLs are left behind. Each version appears atomically, and a copy may be repeated.
//
// A current version that cannot be read becomes a delete marker with its id, so that no older version
// passes for it. A repeated copy tries it again.
package bucketcopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

const versionsAtOnce = 8

// Side is a bucket with its store.
type Side struct {
	Store  store.Store
	Keys   *sse.Keys
	Bucket *bucket.Bucket
}

// Copy is one copy. To must have versioning if From has ever had it.
type Copy struct {
	From, To Side
	Prefix   string
	// Copied is told of each version, and Damaged of those that are left out because they cannot be
	// read. Both are called concurrently.
	Copied  func(bytes int64)
	Damaged func(what string, err error)
	// LostKeys returns the keys that an error of the source is confined to, if it is.
	LostKeys func(error) (first, last string, ok bool)
}

// Run copies all versions and delete markers with the prefix.
func (c *Copy) Run(ctx context.Context) error {
	rules, err := c.To.Bucket.Rules()
	if err != nil {
		return err
	}
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(versionsAtOnce)
	query := machine.ListVersions{List: machine.List{Prefix: c.Prefix, Max: machine.MaxPage}}
	for {
		page, err := machine.NewClient(c.From.Store).ListVersions(ctx, c.From.Bucket.NS(), query)
		if c.skipLost(&query, err) {
			continue
		}
		if err != nil {
			return cmp.Or(copies.Wait(), err)
		}
		for _, v := range page.Entries {
			copies.Go(func() error { return c.copyVersion(ctx, rules, &v) })
		}
		if !page.More {
			return copies.Wait()
		}
		query.After = page.Next
		query.AfterVersion = page.NextVersion
	}
}

// skipLost changes a listing that has failed, so that it gets as close to the lost keys as it can
// and then goes on after them.
func (c *Copy) skipLost(query *machine.ListVersions, err error) bool {
	_, last, ok := c.LostKeys(err)
	switch {
	case !ok || last <= query.After && query.AfterVersion == machine.Current:
		return false
	case query.Max > 1:
		query.Max /= 2
	default:
		c.Damaged(fmt.Sprintf("keys from %q to %q", query.After, last), err)
		*query = machine.ListVersions{List: machine.List{Prefix: c.Prefix, After: last, Max: machine.MaxPage}}
	}
	return true
}

// isLost reports whether the source cannot supply a version. A denial has the code of a lost key too.
func isLost(err error) bool {
	reason := store.ReasonOf(err)
	refusal, _ := errors.AsType[*s3err.Error](err)
	return store.Is(err, store.KindCorrupt) || refusal == sse.ErrErased || refusal == sse.ErrLost ||
		reason == kms.ReasonKey || reason == kms.ReasonKeyState
}

func (c *Copy) copyVersion(ctx context.Context, rules machine.Rules, v *machine.Version) error {
	imported := &machine.Import{Source: machine.RestoredSource, Version: v.Record.Version, Null: !v.Versioned, Modified: v.Modified, ETag: v.ETag()}
	x := &versionCopy{
		Copy: c, key: v.Key, id: v.ID(), source: machine.NewClient(c.From.Store),
		dest: machine.NewClient(c.To.Store).Under(rules, machine.Cause{Import: imported}),
	}
	err := x.run(ctx, v.Marker)
	switch {
	case isLost(err):
		c.Damaged(fmt.Sprintf("key %q, version %v", v.Key, v.ID()), err)
		if v.Latest && rules.Versioning != machine.Unversioned {
			return x.run(ctx, true)
		}
	case err != nil:
		return fmt.Errorf("copy key %q: %w", v.Key, err)
	default:
		c.Copied(v.Size)
	}
	return nil
}
