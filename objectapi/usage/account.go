package usage

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Accounts measures the buckets of accounts. Its methods may be called concurrently.
type Accounts struct {
	Buckets *bucket.Registry
	Objects *machine.Client

	listed sync.Map // []store.NS by canonical id, for while the root group is away
}

const (
	// listTime is what the root group has to list buckets of which an older list is at hand.
	listTime = time.Second
	// bucketsAtOnce is how many buckets are asked concurrently.
	bucketsAtOnce = 16
)

// Total returns the versions and unfinished uploads in all buckets of an account, as [Class.Total]
// counts them. Buckets that are directories count for their filesystems.
func (a *Accounts) Total(ctx context.Context, owner string) (all Count, err error) {
	for partial := true; partial && err == nil; {
		all, partial, err = a.Counted(ctx, owner)
	}
	return all, err
}

// Counted is [Accounts.Total] from the buckets' tallies, and reads no object. A bucket that has
// none starts one. Until that is complete the result is partial, and each call counts further rows.
func (a *Accounts) Counted(ctx context.Context, owner string) (all Count, partial bool, err error) {
	spaces, err := a.list(ctx, owner)
	if err != nil {
		return Count{}, false, err
	}
	tallies := make([]machine.Tally, len(spaces))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(bucketsAtOnce)
	for i, ns := range spaces {
		g.Go(func() (err error) {
			tallies[i], err = a.Objects.Count(ctx, ns)
			if store.NoQuorum(err) { // the bucket may be readable, but cannot start a tally
				tallies[i], err = a.scan(ctx, ns)
			}
			if store.Is(err, store.KindNotFound) { // it was deleted
				return nil
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return Count{}, false, err
	}
	for _, t := range tallies {
		all = Sum(all, Count{Objects: t.Objects, Bytes: t.Bytes})
		partial = partial || t.Partial
	}
	return all, partial, nil
}

// scan reads all rows of a bucket.
func (a *Accounts) scan(ctx context.Context, ns store.NS) (t machine.Tally, err error) {
	m := Meter{Objects: a.Objects, Locate: func(store.Ref) (Code, int64) { return Code{}, 0 }, Now: time.Now(), Day: 24 * time.Hour}
	var u Usage
	cursor, err := m.Page(ctx, ns, nil, &u)
	for cursor != nil && err == nil {
		cursor, err = m.Page(ctx, ns, cursor, &u)
	}
	if err != nil {
		return t, err
	}
	for _, c := range u {
		t.Objects, t.Bytes = t.Objects+Total(c).Objects, t.Bytes+Total(c).Bytes
	}
	return t, nil
}

func (a *Accounts) list(ctx context.Context, owner string) (spaces []store.NS, err error) {
	old, known := a.listed.Load(owner)
	if known {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, listTime)
		defer cancel()
	}
	err = a.Buckets.Each(ctx, owner, func(b *bucket.Bucket) error {
		if !b.Has(bucket.FieldDirectory) {
			spaces = append(spaces, b.NS())
		}
		return nil
	})
	switch {
	case err == nil:
		a.listed.Store(owner, spaces)
	case known:
		return old.([]store.NS), nil
	}
	return spaces, err
}
