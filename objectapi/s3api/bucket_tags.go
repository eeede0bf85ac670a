package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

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
