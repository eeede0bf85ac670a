package single

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/bucketcopy"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// incompleteTag is on a bucket or a filesystem until its restore has ended. Its value lets the same request continue.
const incompleteTag = "cairn-restore-incomplete"

func (r *restorer) bucket(ctx context.Context) error {
	from, err := r.sourceBucket(ctx)
	if err != nil {
		return err
	}
	buckets := bucket.NewRegistry(r.Store)
	latest, err := buckets.Read(ctx, from.Name)
	if store.Is(err, store.KindNotFound) || err == nil && latest.ID != from.ID {
		latest = from
	} else if err != nil {
		return err
	}
	owner, err := r.owner(ctx, from.Owner)
	if err == nil {
		err = r.authorizeBucket(owner.CanonicalID, from, latest)
	}
	if err != nil {
		return err
	}
	ctx, err = r.proceed()
	if err == nil {
		err = r.checkPrefix(ctx, from)
	}
	if err != nil {
		return err
	}
	to, err := r.newBucket(ctx, buckets, owner, from, latest)
	if err != nil {
		return err
	}
	r.meter.Begin("copying versions", 0)
	x := bucketcopy.Copy{
		From:   bucketcopy.Side{Store: r.source, Keys: sse.New(r.source, r.ClusterKey, r.RootKeys...).OfBackup(r.Keys), Bucket: from},
		To:     bucketcopy.Side{Store: r.Store, Keys: r.BucketKeys, Bucket: to},
		Prefix: r.Path, Copied: r.copied, Damaged: r.damaged,
		LostKeys: func(err error) (string, string, bool) { return archive.DamageOf(err).ObjectKeys() },
	}
	err = x.Run(ctx)
	if errors.Is(err, s3err.New(s3err.AccessDenied)) {
		return &store.Error{Op: "restore", Kind: store.KindDenied, Err: err, Hint: "bucket " + r.NewName + " is incomplete; delete it, or repeat the command with the key's permissions"}
	}
	if err != nil {
		return fmt.Errorf("bucket %s is incomplete; repeat the command with --point %s to continue: %w", r.NewName, r.point.ID, err)
	}
	if r.result.Faults > 0 { // the tag stays, so that the command can be repeated
		return nil
	}
	_, err = buckets.Update(ctx, to, func(now *bucket.Bucket, docs *bucket.Docs) error {
		tags, err := now.Tags()
		docs[bucket.FieldTags] = bucket.EncodeTags(slices.DeleteFunc(slices.Clone(tags), func(t machine.Pair) bool { return t.Name == incompleteTag }))
		return err
	})
	return err
}

// authorizeBucket needs what a client would, to copy every version under the prefix into a new bucket.
func (r *restorer) authorizeBucket(owner string, originals ...*bucket.Bucket) error {
	const create = "s3:CreateBucket"
	c := r.caller
	c.Performs(create)
	for _, b := range originals {
		err := cmp.Or(
			authz.AuthorizePrefix(c, b, r.Path, authz.ListBucket, "s3:ListBucketVersions"),
			authz.AuthorizeVersions(c, b, authz.GetObject, r.Path), authz.AuthorizeVersions(c, b, "s3:GetObjectTagging", r.Path),
		)
		if err != nil {
			return err
		}
	}
	copied := &bucket.Bucket{Name: r.NewName, Owner: owner}
	actions := []string{create}
	if originals[0].Has(bucket.FieldVersioning) {
		actions = append(actions, "s3:PutBucketVersioning")
	}
	writes := func(action string) error {
		return authz.Authorize(c, authz.Question{Bucket: copied, Action: action, Key: r.Path + "*", Every: true})
	}
	return cmp.Or(authz.AuthorizeBucket(c, copied, actions...), writes("s3:PutObject"), writes("s3:PutObjectTagging"))
}

// sourceBucket returns the bucket of the point.
func (r *restorer) sourceBucket(ctx context.Context) (*bucket.Bucket, error) {
	from, err := bucket.NewRegistry(r.source).Read(ctx, r.Name)
	if err != nil {
		return nil, r.notInPoint("bucket", r.Name, err)
	}
	if from.Has(bucket.FieldDirectory) {
		return nil, store.Errorf(store.KindInvalid, "restore", "bucket %q is a directory of a filesystem; restore that instead", r.Name)
	}
	return from, nil
}

// checkPrefix fails if there is nothing to restore under the request's prefix.
func (r *restorer) checkPrefix(ctx context.Context, from *bucket.Bucket) error {
	page, err := machine.NewClient(r.source).ListVersions(ctx, from.NS(), machine.ListVersions{List: machine.List{Prefix: r.Path, Max: 1}})
	if _, _, confined := archive.DamageOf(err).ObjectKeys(); confined {
		return nil
	}
	if err == nil && r.Path != "" && len(page.Entries) == 0 && !page.More {
		err = r.notInPoint("key with the prefix", r.Path, machine.NoKey(r.Path))
	}
	return err
}

// newBucket creates the bucket for the copy, or returns that of an interrupted one.
func (r *restorer) newBucket(ctx context.Context, buckets *bucket.Registry, owner iam.Account, from, latest *bucket.Bucket) (*bucket.Bucket, error) {
	mark := machine.Pair{Name: incompleteTag, Value: fmt.Sprintf("%s %s %08x", r.point.ID, r.Name, crc32.ChecksumIEEE([]byte(r.Path)))}
	settings, err := r.bucketSettings(ctx, from, latest, owner.CanonicalID)
	if err != nil {
		return nil, err
	}
	settings[bucket.FieldTags] = append(settings[bucket.FieldTags], bucket.EncodeTags([]machine.Pair{mark})...)
	to, err := buckets.Read(ctx, r.NewName)
	switch {
	case err == nil:
		if tags, _ := to.Tags(); to.Owner != owner.CanonicalID || !slices.Contains(tags, mark) {
			return nil, r.nameTaken()
		}
		return setDocs(ctx, buckets, to, settings)
	case !store.Is(err, store.KindNotFound):
		return nil, err
	case r.S3 == nil:
		return nil, store.Errorf(store.KindUnavailable, "restore", "this node does not serve S3; use another")
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute) // a bucket without the tag cannot be continued
	defer cancel()
	if err := r.S3.CreateBucket(audit.Quiet(ctx), owner.Name, r.NewName); err != nil {
		return nil, err
	}
	to, err = buckets.Read(ctx, r.NewName)
	if err != nil {
		return nil, err
	}
	return setDocs(ctx, buckets, to, settings)
}

func setDocs(ctx context.Context, buckets *bucket.Registry, to *bucket.Bucket, settings bucket.Docs) (*bucket.Bucket, error) {
	return buckets.Update(ctx, to, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		for field, doc := range settings {
			if len(doc) > 0 {
				docs[field] = doc
			}
		}
		return nil
	})
}

// bucketSettings returns those that the copy takes from its original.
func (r *restorer) bucketSettings(ctx context.Context, from, latest *bucket.Bucket, owner string) (docs bucket.Docs, _ error) {
	tags, err := latest.Tags()
	if err != nil && archive.DamageOf(err) == nil {
		return docs, err
	}
	docs[bucket.FieldPolicy], err = r.bucketPolicy(err != nil, from, latest)
	if err != nil {
		return docs, err
	}
	docs[bucket.FieldTags] = bucket.EncodeTags(slices.DeleteFunc(slices.Clone(tags), func(t machine.Pair) bool { return owner != from.Owner || !keepsTag(t.Name) }))
	docs[bucket.FieldABAC] = latest.Doc(bucket.FieldABAC)
	if from.Has(bucket.FieldVersioning) {
		docs[bucket.FieldVersioning] = []byte("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	}
	encryption, err := sse.Setting.Of(from)
	if encryption != nil && encryption.KeyID != "" {
		_, err = r.Keys.Resolve(ctx, owner, encryption.KeyID)
	}
	if store.Is(err, store.KindNotFound) { // the key was deleted since
		return docs, nil
	}
	docs[bucket.FieldEncryption] = from.Doc(bucket.FieldEncryption)
	return docs, err
}

// bucketPolicy returns the stored form of the copy's policy, or nil.
func (r *restorer) bucketPolicy(tagsLost bool, originals ...*bucket.Bucket) ([]byte, error) {
	d := denials{kind: policy.OfBucket, actions: "s3:*", failed: tagsLost}
	d.rename = func(resource string) string { return renameBucket(resource, r.Name, r.NewName) }
	for _, b := range originals {
		switch p, err := authz.PolicyOf(b); {
		case store.Is(err, store.KindCorrupt):
			d.failed = true
		case err != nil:
			return nil, err
		case p != nil:
			d.add(&p.ResourcePolicy)
		}
	}
	p, notes := d.result()
	r.result.Notes = append(r.result.Notes, notes...)
	if p == nil {
		return nil, nil
	}
	return authz.PolicyDoc(*p)
}
