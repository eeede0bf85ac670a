package authz

import (
	"cmp"
	"net/http"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Authorize decides a question of an operation that is not S3's, such as measuring or restoring a
// bucket. It is about no existing object, so no ACL has a say. Only its bucket, action, key, version,
// resource, Given and Every are set.
func Authorize(c *caller.Caller, q Question) error {
	if q.Bucket.Name != "" && c.Reaches(q.Bucket.Owner) {
		c.Touch(q.Bucket.ARN(), q.Bucket.Owner)
	}
	if c.Who == nil {
		return nil
	}
	q.Request = Request{Caller: &sigv4.Caller{Identity: c.Who}, Origin: c.Origin, HTTP: c.Request, Header: http.Header{}}
	q.Facts = noFacts{}
	q.prepare()
	p, err := PolicyOf(q.Bucket)
	if err != nil {
		return err
	}
	if p != nil && !(q.is(managesRules) && Owns(q.Caller, q.Bucket)) {
		q.asked.Policy = p.compiled
	}
	err = c.Authorize(q.asked)
	return cmp.Or(q.err, err) // a key that could not be read voids the decision
}

// AuthorizeBucket is [Authorize] for actions on the bucket itself.
func AuthorizeBucket(c *caller.Caller, b *bucket.Bucket, actions ...string) error {
	for _, action := range actions {
		if err := Authorize(c, Question{Bucket: b, Action: action}); err != nil {
			return err
		}
	}
	return nil
}

// AuthorizeListing is [Authorize] for what shows keys under any prefix.
func AuthorizeListing(c *caller.Caller, b *bucket.Bucket, actions ...string) error {
	for _, action := range actions {
		if err := Authorize(c, Question{Bucket: b, Action: action, Every: true}); err != nil {
			return err
		}
	}
	return nil
}

// AuthorizePrefix is [AuthorizeListing] for the keys under one prefix.
func AuthorizePrefix(c *caller.Caller, b *bucket.Bucket, prefix string, actions ...string) error {
	if prefix == "" {
		return AuthorizeListing(c, b, actions...)
	}
	for _, action := range actions {
		if err := Authorize(c, Question{Bucket: b, Action: action, Given: iam.Keys{"s3:prefix": {prefix}}}); err != nil {
			return err
		}
	}
	return nil
}

// AuthorizeVersions is [Authorize] for an action on every object and version under a prefix.
func AuthorizeVersions(c *caller.Caller, b *bucket.Bucket, action, prefix string) error {
	for _, version := range []string{"", "*"} {
		if err := Authorize(c, Question{Bucket: b, Action: action, Key: prefix + "*", Every: true, Version: version}); err != nil {
			return err
		}
	}
	return nil
}

// AuthorizeBucketList is [Authorize] for the list of the buckets in the account of a canonical id.
func AuthorizeBucketList(c *caller.Caller, owner string) error {
	return Authorize(c, Question{Bucket: &bucket.Bucket{Owner: owner}, Action: "s3:ListAllMyBuckets", Resource: ARNPrefix + "*"})
}

// noFacts are the facts of a request that is about no existing object.
type noFacts struct{}

func (noFacts) Object() (*machine.Record, error)      { return nil, nil }
func (noFacts) Upload() (*machine.Upload, error)      { return nil, nil }
func (noFacts) CopiedTags() ([]machine.Pair, error)   { return nil, nil }
func (noFacts) Document() ([]byte, error)             { return nil, nil }
func (noFacts) Block() (iam.PublicAccessBlock, error) { return iam.PublicAccessBlock{}, nil }
