package usage

import (
	"context"
	"sync"
	"time"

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

// listTime is what the root group has to list buckets of which an older list is at hand.
const listTime = time.Second

// Total returns the versions and unfinished uploads in all buckets of an account, as [Class.Total]
// counts them. Buckets that are directories count for their filesystems.
func (a *Accounts) Total(ctx context.Context, owner string) (all Count, err error) {
	spaces, err := a.list(ctx, owner)
	if err != nil {
		return Count{}, err
	}
	m := Meter{Objects: a.Objects, Locate: func(store.Ref) (Code, int64) { return Code{}, 0 }, Now: time.Now(), Day: 24 * time.Hour}
	var u Usage
	for _, ns := range spaces {
		cursor, err := m.Page(ctx, ns, nil, &u)
		for cursor != nil && err == nil {
			cursor, err = m.Page(ctx, ns, cursor, &u)
		}
		if err != nil && !store.Is(err, store.KindNotFound) { // or it was deleted
			return Count{}, err
		}
	}
	for _, c := range u {
		all.add(c.Total())
	}
	return all, nil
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
