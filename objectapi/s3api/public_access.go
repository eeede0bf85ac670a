package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// effectiveBlock returns what a bucket or its account blocks.
func (q *request) effectiveBlock(b *bucket.Bucket) (iam.PublicAccessBlock, error) {
	own, err := authz.BlockOf(b)
	if err != nil || !b.Has(bucket.FieldPublicAccess) { // it blocks all by itself
		return own.Union(nil), err
	}
	account, err := q.g.iam.Settings(q.ctx(), b.Owner)
	return own.Union(account.Block), err
}

func blockedBy(flag, what string) error {
	return s3err.Msg(s3err.AccessDenied, "The setting "+flag+" of the bucket or of its account blocks "+what+
		". To allow it, run `aws s3api delete-public-access-block --bucket BUCKET`. With the setting new_buckets: classic, new buckets have no block.")
}

// getBlock answers GetPublicAccessBlock.
func (q *request) getBlock() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	block, err := authz.BlockOf(b)
	if err != nil {
		return err
	}
	return q.replyBlock(s3xml.Namespace, block)
}

// putBlock answers PutPublicAccessBlock.
func (q *request) putBlock() error {
	block, err := readSetting(q, authz.ParseBlock)
	if err != nil {
		return err
	}
	doc, err := s3xml.Marshal(authz.BlockRoot, block)
	if err != nil {
		return err
	}
	return q.setDoc(http.StatusOK, bucket.FieldPublicAccess, doc)
}

// deleteBlock answers DeletePublicAccessBlock.
func (q *request) deleteBlock() error {
	return q.setDoc(http.StatusNoContent, bucket.FieldPublicAccess, []byte(authz.Deleted))
}

// getAccountBlock answers GetPublicAccessBlock of S3 Control.
func (q *request) getAccountBlock() error {
	account, err := q.g.iam.ReadSettings(q.ctx(), q.who.Identity)
	if err != nil {
		return err
	}
	return q.replyBlock(controlNamespace, account.Block)
}

// putAccountBlock answers PutPublicAccessBlock of S3 Control.
func (q *request) putAccountBlock() error {
	block, err := readSetting(q, authz.ParseBlock)
	if err != nil {
		return err
	}
	return q.setAccountBlock(http.StatusOK, block)
}

// deleteAccountBlock answers DeletePublicAccessBlock of S3 Control.
func (q *request) deleteAccountBlock() error { return q.setAccountBlock(http.StatusNoContent, nil) }

func (q *request) setAccountBlock(status int, block *iam.PublicAccessBlock) error {
	if err := q.g.iam.SetPublicAccessBlock(q.ctx(), q.who.Identity, block); err != nil {
		return err
	}
	return q.reply(status)
}

func (q *request) replyBlock(namespace string, block *iam.PublicAccessBlock) error {
	if block == nil {
		return s3err.New(s3err.NoSuchPublicAccessBlock)
	}
	w := s3xml.NewWriterIn(namespace, authz.BlockRoot)
	w.Bool("BlockPublicAcls", block.BlockPublicAcls)
	w.Bool("IgnorePublicAcls", block.IgnorePublicAcls)
	w.Bool("BlockPublicPolicy", block.BlockPublicPolicy)
	w.Bool("RestrictPublicBuckets", block.RestrictPublicBuckets)
	return q.replyXML(w)
}
