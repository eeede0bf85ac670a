package migrate

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/minio"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// bucket is the migration of one bucket.
type bucket struct {
	*Migration
	name          string
	exists        bool   // in the cluster
	versioning    string // "", "Enabled" or "Suspended"
	locked        bool   // it has Object Lock
	defaultsToKMS bool

	kms    sync.Once
	failed atomic.Bool // a version has
}

func (b *bucket) note(format string, args ...any) {
	b.Report(Finding{Bucket: b.name, Problem: fmt.Sprintf(format, args...)})
}

func (b *bucket) reportKMS() {
	b.kms.Do(func() {
		b.note("the source's KMS keys cannot be copied, so SSE-KMS uses the account's default key; clients must no longer name the old keys")
	})
}

func (b *bucket) request(method, subresource string, doc []byte) s3client.Request {
	return s3client.Request{Method: method, Bucket: b.name, Query: query(subresource), Document: doc}
}

// sourceSetting returns a setting of the source's bucket; nil if it has none.
func (b *bucket) sourceSetting(ctx context.Context, subresource string) ([]byte, error) {
	doc, err := b.read(ctx, b.From, b.request(http.MethodGet, subresource, nil))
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
		b.note("versioning applies to all keys; Cairn cannot exclude prefixes or folders")
	}
	return nil
}

// run migrates the bucket. The policy of a MinIO bucket comes before the objects, so that none is
// public that no longer should be. Another store's comes after them, because it may deny the writes.
func (b *bucket) run(ctx context.Context) error {
	steps := []func(context.Context) error{b.create, b.syncLock, b.syncSettings, b.syncObjects, b.syncLifecycle, b.syncPolicy, b.finish}
	if b.minio {
		steps = []func(context.Context) error{b.create, b.syncLock, b.syncSettings, b.syncPolicy, b.syncObjects, b.syncLifecycle, b.finish}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (b *bucket) create(ctx context.Context) error {
	if !b.exists {
		if err := b.write(ctx, b.request(http.MethodPut, "", nil)); err != nil && codeOf(err) != "BucketAlreadyOwnedByYou" {
			return fmt.Errorf("create the bucket: %w", err)
		}
		b.exists = !b.DryRun
	}
	if b.versioning == "" {
		return nil
	}
	w := s3xml.NewWriter("VersioningConfiguration")
	w.Text("Status", b.versioning)
	if err := b.write(ctx, b.request(http.MethodPut, "versioning", w.Bytes())); err != nil {
		return fmt.Errorf("set versioning: %w", err)
	}
	return nil
}

// syncLock fails the bucket if it cannot be locked, since its versions would lose their protection.
func (b *bucket) syncLock(ctx context.Context) error {
	if b.versioning == "" {
		return nil
	}
	doc, err := b.sourceSetting(ctx, "object-lock")
	root, _ := s3xml.Parse(doc)
	if b.locked = root.Trimmed("ObjectLockEnabled") == "Enabled"; err != nil || !b.locked {
		return err
	}
	if err := b.write(ctx, b.request(http.MethodPut, "object-lock", doc)); err != nil {
		return fmt.Errorf("enable Object Lock: %w", err)
	}
	return nil
}

// carry copies a setting through translate, which may return nil. A setting that the source lacks,
// or that cannot be carried over, is removed from the cluster.
func (b *bucket) carry(ctx context.Context, subresource string, translate func([]byte) ([]byte, error)) error {
	doc, err := b.sourceSetting(ctx, subresource)
	if err == nil && doc != nil {
		if doc, err = translate(doc); err != nil && s3client.Status(err) == 0 && ctx.Err() == nil {
			err = permanent{err}
		}
	}
	if err == nil && doc != nil {
		if err = b.write(ctx, b.request(http.MethodPut, subresource, doc)); err == nil {
			return nil
		}
	}
	if temporary(err) {
		return err
	} else if err != nil {
		b.note("its %s setting is not copied: %v", subresource, err)
	}
	return b.write(ctx, b.request(http.MethodDelete, subresource, nil))
}

func (b *bucket) syncSettings(ctx context.Context) error {
	unchanged := func(doc []byte) ([]byte, error) { return doc, nil }
	for _, subresource := range []string{"tagging", "cors"} {
		if err := b.carry(ctx, subresource, unchanged); err != nil {
			return err
		}
	}
	return b.carry(ctx, "encryption", func(doc []byte) ([]byte, error) {
		root, err := s3xml.Parse(doc)
		algorithm := root.Child("Rule").Child("ApplyServerSideEncryptionByDefault").Trimmed("SSEAlgorithm")
		if algorithm == "" {
			return nil, err
		}
		if b.defaultsToKMS = algorithm != "AES256"; b.defaultsToKMS {
			algorithm = "aws:kms"
			b.reportKMS()
		}
		w := s3xml.NewWriter("ServerSideEncryptionConfiguration")
		w.Open("Rule")
		w.Open("ApplyServerSideEncryptionByDefault")
		w.Text("SSEAlgorithm", algorithm)
		return w.Bytes(), nil
	})
}

func (b *bucket) syncLifecycle(ctx context.Context) error {
	return b.carry(ctx, "lifecycle", func(doc []byte) ([]byte, error) {
		return translateLifecycle(doc, b.minio, func(problem string) { b.note("%s", problem) })
	})
}

// syncPolicy lifts Block Public Access only for a bucket that is public in the source.
func (b *bucket) syncPolicy(ctx context.Context) error {
	return b.carry(ctx, "policy", func(doc []byte) ([]byte, error) {
		doc, public, err := minio.BucketPolicy(doc, b.minio, func(problem string) { b.note("its policy: %s", problem) })
		if !public || err != nil {
			return doc, err
		}
		block, err := b.sourceSetting(ctx, "publicAccessBlock")
		if err != nil {
			return nil, err
		}
		if root, _ := s3xml.Parse(block); root.Trimmed("RestrictPublicBuckets") == "true" {
			return nil, errors.New("it is public, but the source blocks public access")
		}
		w := s3xml.NewWriter("PublicAccessBlockConfiguration")
		w.Bool("BlockPublicAcls", true)
		w.Bool("IgnorePublicAcls", true)
		w.Bool("BlockPublicPolicy", false)
		w.Bool("RestrictPublicBuckets", false)
		return doc, b.write(ctx, b.request(http.MethodPut, "publicAccessBlock", w.Bytes()))
	})
}

// notCopied are the settings that name things outside the bucket, with what to do about each.
var notCopied = []struct{ subresource, problem string }{
	{"notification", "event notifications are not copied; add their targets with `cairn target add` and configure them again"},
	{"replication", "replication is not copied; add its target with `cairn target add` and configure it again"},
	{"website", "the website configuration is not copied; set it with `aws s3api put-bucket-website`"},
	{"logging", "access logging is not copied; set it with `aws s3api put-bucket-logging`"},
}

// finish reports the settings that stay behind, and aborts uploads that no run will continue.
func (b *bucket) finish(ctx context.Context) error {
	for _, s := range notCopied {
		doc, _ := b.sourceSetting(ctx, s.subresource) // a key that may not read it loses only this note
		if root, _ := s3xml.Parse(doc); root != nil && len(root.Children) > 0 {
			b.note("%s", s.problem)
		}
	}
	doc, _ := b.sourceSetting(ctx, "acl")
	if root, _ := s3xml.Parse(doc); root.Child("AccessControlList") != nil && len(root.Child("AccessControlList").Children) > 1 {
		b.note("ACLs are not copied; grant the same access with a bucket policy")
	}
	if b.DryRun || b.failed.Load() {
		return ctx.Err()
	}
	return b.eachUpload(ctx, "", func(key, id string, _ uint32) bool {
		b.abort(ctx, key, id)
		return true
	})
}
