package objectapi

import (
	"net/http"

	"cairn/objectapi/bucket"
	"cairn/objectapi/s3err"
)

// absent returns an operation that answers that a configuration is not there.
func absent(code s3err.Code) func(*request) error {
	return func(q *request) error { return s3err.New(code).With("BucketName", q.bucket) }
}

// nothingToDelete answers the deletion of a configuration that no bucket has.
func nothingToDelete(q *request) error { return q.reply(http.StatusNoContent) }

// getBucketTagging answers GetBucketTagging.
func (q *request) getBucketTagging() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	tags, err := b.Tags()
	if err != nil {
		return err
	}
	if tags == nil {
		return s3err.New(s3err.NoSuchTagSet)
	}
	return q.replyTags(tags)
}

// putBucketTagging answers PutBucketTagging.
func (q *request) putBucketTagging() error {
	doc, err := q.readDocument(true)
	if err != nil {
		return err
	}
	tags, err := parseTagging(doc, maxBucketTags, "Bucket")
	if err != nil {
		return err
	}
	return q.setDoc(http.StatusOK, bucket.FieldTags, bucket.EncodeTags(tags))
}

// deleteBucketTagging answers DeleteBucketTagging.
func (q *request) deleteBucketTagging() error {
	return q.setDoc(http.StatusNoContent, bucket.FieldTags, nil)
}
