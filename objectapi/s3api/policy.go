package s3api

import (
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// getPolicy answers GetBucketPolicy with the text as it was put.
func (q *request) getPolicy() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	p, err := authz.PolicyOf(b)
	switch {
	case err != nil:
		return err
	case p == nil:
		return s3err.New(s3err.NoSuchBucketPolicy)
	}
	q.set("Content-Type", "application/json")
	q.set("Content-Length", strconv.Itoa(len(p.Text)))
	q.w.WriteHeader(http.StatusOK)
	return q.send([]byte(p.Text))
}

// putPolicy answers PutBucketPolicy. A directory has none: a file may have other names than
// those that a policy would protect.
func (q *request) putPolicy() error {
	if err := q.refuseInDirectory("A policy"); err != nil {
		return err
	}
	p, err := readSetting(q, func(text []byte) (*authz.Policy, error) {
		return authz.NewPolicy(q.ctx(), q.g.iam, text, q.bucket)
	})
	if err != nil {
		return err
	}
	return q.changeBucket(http.StatusNoContent, func(now *bucket.Bucket, docs *bucket.Docs) error {
		block, err := q.effectiveBlock(now)
		switch {
		case err != nil:
			return err
		case block.BlockPublicPolicy && p.Public():
			return blockedBy("BlockPublicPolicy", "a public policy")
		}
		docs[bucket.FieldPolicy], err = p.Doc()
		return err
	})
}

// deletePolicy answers DeleteBucketPolicy.
func (q *request) deletePolicy() error {
	return q.setDoc(http.StatusNoContent, bucket.FieldPolicy, nil)
}

// getPolicyStatus answers GetBucketPolicyStatus: whether the bucket's policy or its ACL is
// public, be that blocked or not.
func (q *request) getPolicyStatus() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	p, err := authz.PolicyOf(b)
	if err != nil {
		return err
	}
	list, err := authz.ACLOf(b)
	if err != nil {
		return err
	}
	w := s3xml.NewWriter("PolicyStatus")
	w.Bool("IsPublic", p != nil && p.Public() || list.Public())
	return q.replyXML(w)
}
