// Package keycheck finds stored data that cannot be decrypted. It changes nothing.
//
// Bucket keys and KMS keys are in the root group, and the data keys of objects, uploads, volumes and
// snapshots are in the metadata groups. A recovery can keep a data key and lose the key version that
// wraps it, so each of them is checked. The data keys of filesystems and the secrets of services
// follow their KMS keys in the root group's log, and need no check of their own.
//
// A key that was erased, disabled or deleted on purpose is not reported.
package keycheck

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// Checker checks the keys of a cluster.
type Checker struct {
	Store      store.Store
	Keys       *kms.Service
	BucketKeys *sse.Keys
	// Found receives each item that cannot be decrypted, without a blob. Its error ends the check.
	Found func(backup.Dangling) error
}

// Run checks all keys. Clients may go on meanwhile.
func (c *Checker) Run(ctx context.Context) error {
	if err := c.checkKMSKeys(ctx); err != nil {
		return err
	}
	err := c.BucketKeys.Buckets().Each(ctx, "", func(b *bucket.Bucket) error { return unlessDeleted(c.checkBucket(ctx, b)) })
	if err != nil {
		return err
	}
	return c.checkFamilies(ctx)
}

func (c *Checker) checkKMSKeys(ctx context.Context) error {
	keys, err := c.Keys.Keys(ctx, "")
	if err != nil {
		return err
	}
	for _, k := range keys {
		failure := unlessDeleted(c.Keys.CheckKey(ctx, k.ID))
		if err := c.report("KMS key "+k.ID, "all data under it", failure); err != nil {
			return err
		}
	}
	return nil
}

// report passes on the result of a check, unless it is nil.
func (c *Checker) report(in, what string, failure error) error {
	if failure == nil {
		return nil
	}
	// A key that exists and does not open may only need another root key or cluster key.
	gone := errors.Is(failure, kms.ErrLost)
	return c.Found(backup.Dangling{In: in, What: what, Gone: gone, Error: fmt.Sprintf("cannot be decrypted: %v", failure)})
}

// unlessDeleted ignores the error for something that was deleted during the check.
func unlessDeleted(err error) error {
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	return err
}
