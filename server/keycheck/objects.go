package keycheck

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

func (c *Checker) checkBucket(ctx context.Context, b *bucket.Bucket) error {
	if b.Has(bucket.FieldDirectory) {
		return nil
	}
	if failure := c.BucketKeys.CheckBucket(ctx, b); failure != nil {
		return c.report("bucket "+b.Name, "its encrypted objects", failure)
	}
	if err := c.checkVersions(ctx, b); err != nil {
		return err
	}
	return c.checkUploads(ctx, b)
}

func (c *Checker) checkVersions(ctx context.Context, b *bucket.Bucket) error {
	rows := machine.NewClient(c.Store)
	next := machine.ListVersions{List: machine.List{Max: machine.MaxPage}}
	for {
		page, err := rows.ListVersions(ctx, b.NS(), next)
		if err != nil {
			return err
		}
		for _, v := range page.Entries {
			failure := c.BucketKeys.Check(ctx, b, v.Key, v.Encryption)
			if failure == nil {
				continue
			}
			what := fmt.Sprintf("key %q", v.Key)
			if v.Versioned {
				what += ", version " + v.ID().String()
			}
			if err := c.report("bucket "+b.Name, what, failure); err != nil {
				return err
			}
		}
		if !page.More {
			return nil
		}
		next.After, next.AfterVersion = page.Next, page.NextVersion
	}
}

func (c *Checker) checkUploads(ctx context.Context, b *bucket.Bucket) error {
	rows := machine.NewClient(c.Store)
	next := machine.ListUploads{Max: machine.MaxPage}
	for {
		page, err := rows.ListUploads(ctx, b.NS(), next)
		if err != nil {
			return err
		}
		for _, e := range page.Entries {
			upload, err := rows.Upload(ctx, b.NS(), e.Key, e.ID)
			if err == nil {
				failure := c.BucketKeys.Check(ctx, b, e.Key, upload.Encryption)
				err = c.report("bucket "+b.Name, fmt.Sprintf("upload %s to key %q", e.ID, e.Key), failure)
			}
			if unlessDeleted(err) != nil {
				return err
			}
		}
		if !page.More {
			return nil
		}
		next.After, next.AfterID = page.Next, page.NextID
	}
}
