package s3api

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

// chargeCaller takes the request from the budgets of its signer's account. The gateway's own
// workers are not charged.
func (q *request) chargeCaller() (err error) {
	if q.owner() != "" && q.ownCaller() == nil && q.pass == nil {
		q.pass, err = q.g.iam.Admit(q.ctx(), q.owner())
	}
	return err
}

// chargePublic takes an anonymous request from what the bucket's account has for such.
func (q *request) chargePublic() (err error) {
	if q.who == nil && q.b != nil && q.pass == nil {
		q.pass, err = q.g.iam.AdmitPublic(q.ctx(), q.b.Owner)
	}
	return err
}

// settle gives back what the request has of budgets and quota.
func (q *request) settle() {
	q.pass.Done()
	for _, release := range q.reserved {
		release()
	}
}

// incoming returns the body as it arrives: watched, counted, and within the account's bandwidth.
func (q *request) incoming() io.Reader {
	return &counted{newWatchedBody(q.r.Body, q.conn, q.g.limits.Stall), q}
}

type counted struct {
	io.Reader
	q *request
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p[:c.q.pass.Portion(len(p))])
	c.q.received += int64(n)
	if late := c.q.pass.Wait(c.q.ctx(), n); err == nil {
		err = late
	}
	return n, err
}

// checkBucketQuota rejects a further bucket of an account that has enough. Creations at the same time
// can exceed the quota.
func (q *request) checkBucketQuota() error {
	account, err := q.g.iam.Settings(q.ctx(), q.owner())
	if err != nil && !store.Is(err, store.KindNotFound) {
		return err
	}
	limit := cmp.Or(account.Quota.Buckets, iam.DefaultBuckets)
	if n, err := q.g.store.CountNames(q.ctx(), store.NameBucket, q.owner()); err != nil || int64(n) < limit {
		return err
	}
	if _, err := q.g.store.Lookup(q.ctx(), store.NameBucket, q.bucket); !store.Is(err, store.KindNotFound) {
		return err // it exists, so none is added
	}
	return s3err.Msg(s3err.TooManyBuckets, fmt.Sprintf("The account can have at most %d buckets. Delete one, or ask for a larger quota.", limit))
}

// withinQuota reserves room for a body in the quota of the bucket's account, and returns the body.
// One of unknown size does that as it is read.
func (q *request) withinQuota(body io.Reader, size int64) (io.Reader, error) {
	account, err := q.g.iam.Settings(q.ctx(), q.b.Owner)
	limit := usage.Count{Objects: account.Quota.Objects, Bytes: account.Quota.Bytes}
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	if limit == (usage.Count{}) || q.b.Has(bucket.FieldDirectory) {
		return body, nil
	}
	r := &reserving{Reader: body, q: q, limit: limit}
	write := usage.Count{Bytes: max(size, 0)}
	if q.part == 0 { // parts count as their upload
		write.Objects = 1
	}
	if size == unknownSize {
		body = r
	}
	return body, r.reserve(write)
}

type reserving struct {
	io.Reader
	q     *request
	limit usage.Count
	owed  int64 // bytes read and not reserved
}

// reserveStep is how much of a body of unknown size is reserved at a time.
const reserveStep = 1 << 20

func (r *reserving) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if r.owed += int64(n); r.owed >= reserveStep || err == io.EOF && r.owed > 0 {
		if err := r.reserve(usage.Count{Bytes: r.owed}); err != nil {
			return 0, err
		}
		r.owed = 0
	}
	return n, err
}

func (r *reserving) reserve(write usage.Count) error {
	release, err := r.q.g.quotas.Reserve(r.q.ctx(), r.q.b.Owner, r.limit, write)
	if err == nil {
		r.q.reserved = append(r.q.reserved, release)
	}
	return err
}

// settingsRoom returns a [bucket.Registry.Room] that follows the accounts' quotas.
func settingsRoom(accounts *iam.Service) func(context.Context, string) (int64, error) {
	return func(ctx context.Context, owner string) (int64, error) {
		account, err := accounts.Settings(ctx, owner)
		if store.Is(err, store.KindNotFound) {
			err = nil
		}
		return account.Quota.SettingsBytes, err
	}
}
