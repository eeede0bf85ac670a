package migrate

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// bucket is the migration of one bucket.
type bucket struct {
	*Migration
	name, target  string // in the source, and in the cluster
	exists        bool   // in the cluster
	versioning    string // "", "Enabled" or "Suspended"
	lock          []byte // its configuration of Object Lock
	locked        bool
	defaultsToKMS bool

	record     wire.Record
	policy     string // the digest of the cluster's policy, if a run copied it
	refused    error  // why the run leaves the bucket alone
	adopted    bool   // see [Config.Adopt]
	unrecorded bool   // runs that kept no record have copied versions, and perhaps settings
	unproven   bool   // the copies may be from another source, so the run only adds versions
	claimed    bool   // the run has; see [bucket.claim]
	halted     bool   // a setting is withheld, which new versions may depend on

	returns returns

	kms        sync.Once
	classLost  sync.Once
	tagsDenied sync.Once
	tagsRead   atomic.Bool // the source has answered a request for a version's tags
	sawOlder   atomic.Bool // a version is older than the copy that it would replace
	failed     atomic.Bool // a version has
}

func (b *bucket) reportKMS() {
	b.kms.Do(func() {
		b.note("the source's KMS keys cannot be copied, so SSE-KMS uses the account's default key; clients must no longer name the old keys")
	})
}

// request returns one for a setting of the cluster's bucket.
func (b *bucket) request(method, subresource string, doc []byte) s3client.Request {
	return s3client.Request{Method: method, Bucket: b.target, Query: query(subresource), Document: doc}
}

// sourceSetting returns a setting of the source's bucket; nil if it has none.
func (b *bucket) sourceSetting(ctx context.Context, subresource string) ([]byte, error) {
	doc, err := b.read(ctx, b.From, s3client.Request{Bucket: b.name, Query: query(subresource)})
	// A copy is removed only on S3's own word. Runs set Block Public Access without the source having it.
	if unset(err) && !saysUnset(err) && b.recorded(subresource) != "" && subresource != "publicAccessBlock" {
		return nil, fmt.Errorf("the source no longer tells its %s setting: %w", subresource, err)
	}
	if unset(err) || err == nil && (len(doc) == 0 || isListing(doc)) { // some stores list the bucket for a query that they do not know
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read the source's %s setting: %w", subresource, err)
	}
	return doc, nil
}

func isListing(doc []byte) bool {
	var root struct{ XMLName xml.Name }
	return xml.Unmarshal(doc, &root) == nil && root.XMLName.Local == "ListBucketResult"
}

// inspect reads the settings that decide how objects are listed and written.
func (b *bucket) inspect(ctx context.Context) error {
	doc, err := b.sourceSetting(ctx, "versioning")
	if err != nil {
		return err
	}
	root, _ := s3xml.Parse(doc)
	if status := root.Trimmed("Status"); status == "Enabled" || status == "Suspended" {
		b.versioning = status
	}
	if root.Child("ExcludedPrefixes") != nil || root.Trimmed("ExcludeFolders") == "true" {
		b.omit("versioning", "versioning applies to all keys; Cairn cannot exclude prefixes or folders")
	}
	if b.versioning == "" {
		return nil
	}
	b.lock, err = b.sourceSetting(ctx, "object-lock")
	root, _ = s3xml.Parse(b.lock)
	b.locked = root.Trimmed("ObjectLockEnabled") == "Enabled"
	return err
}

// run migrates the bucket. The policy of a MinIO bucket comes before the objects, so that none is
// public that no longer should be. Another store's comes after them, because it may deny the writes.
func (b *bucket) run(ctx context.Context) error {
	steps := []func(context.Context) error{b.create, b.syncVersioning, b.syncSettings, b.syncAndNoteReturns, b.syncLifecycle, b.syncPolicy, b.finish}
	if b.minio {
		steps = []func(context.Context) error{b.create, b.syncVersioning, b.syncSettings, b.syncPolicy, b.syncAndNoteReturns, b.syncLifecycle, b.finish}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
		if b.halted {
			b.omit("bucket", "the run stops at the setting that differs, so versions and other settings may be missing")
			return nil
		}
	}
	return nil
}

// create makes the bucket, and records its source before anything is copied. A run that is killed in
// between leaves an empty bucket, which the next one adopts.
func (b *bucket) create(ctx context.Context) error {
	if !b.exists {
		_, err := b.do(ctx, b.To, b.request(http.MethodGet, "location", nil), nil)
		if err == nil {
			return permanent{errors.New("somebody else created it in the cluster during this run; run the command again")}
		}
		if s3client.Code(err) != "NoSuchBucket" {
			return fmt.Errorf("create the bucket: %w", err)
		}
		if err := b.write(ctx, b.request(http.MethodPut, "", nil)); err != nil && s3client.Code(err) != "BucketAlreadyOwnedByYou" {
			return fmt.Errorf("create the bucket: %w", err)
		}
		b.exists = !b.DryRun
	}
	if b.unproven {
		return nil
	}
	return b.claim(ctx)
}

// notCopied are the settings that name things outside the bucket, with what to do about each.
var notCopied = []struct {
	subresource, problem string
	usual                int // how many elements it has if nothing is set
}{
	{"notification", "event notifications are not copied; add their targets with `cairn target add` and configure them again", 0},
	{"replication", "replication is not copied; add its target with `cairn target add` and configure it again", 0},
	{"website", "the website configuration is not copied; set it with `aws s3api put-bucket-website`", 0},
	{"logging", "access logging is not copied; set it with `aws s3api put-bucket-logging`", 0},
	{"acl", "ACLs are not copied; grant the same access with a bucket policy", 1},
}

// reportLeftBehind reports the settings that no run copies.
func (b *bucket) reportLeftBehind(ctx context.Context) error {
	for _, s := range notCopied {
		doc, err := b.sourceSetting(ctx, s.subresource)
		root, _ := s3xml.Parse(doc)
		if s.subresource == "acl" {
			root = root.Child("AccessControlList")
		}
		switch {
		case temporary(err):
			return err
		case s3client.Status(err) == http.StatusForbidden:
			b.omit(s.subresource, "the source's key may not read its %s setting, so it is not known whether there is one", s.subresource)
		case root != nil && len(root.Children) > s.usual:
			b.omit(s.subresource, "%s", s.problem)
		}
	}
	if !b.minio {
		return nil
	}
	var quota struct{ Quota, Size int64 }
	doc, err := b.readAdmin(ctx, "get-bucket-quota", "bucket", b.name)
	if temporary(err) {
		return err
	}
	if s3client.Status(err) == http.StatusForbidden {
		b.omit("quota", "the source's key may not read its quota, so it is not known whether there is one")
	}
	if err == nil && json.Unmarshal(doc, &quota) == nil && max(quota.Quota, quota.Size) > 0 {
		b.omit("quota", "its quota of %d bytes is not copied; Cairn has quotas for accounts", max(quota.Quota, quota.Size))
	}
	return nil
}

// finish reports the settings that stay behind, and aborts uploads that no run will continue.
func (b *bucket) finish(ctx context.Context) error {
	if err := b.reportLeftBehind(ctx); err != nil {
		return err
	}
	if b.DryRun || b.unproven || b.failed.Load() {
		return ctx.Err()
	}
	return b.eachUpload(ctx, "", func(key, id string, _ uint32) bool {
		b.abort(ctx, key, id)
		return true
	})
}
