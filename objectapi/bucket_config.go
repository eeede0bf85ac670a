package objectapi

import (
	"net/http"

	"cairn/objectapi/bucket"
	"cairn/objectapi/s3err"
	"cairn/objectapi/s3xml"
)

// answers returns an operation that answers a document which is the same for
// every bucket.
func answers(root string, fill func(*s3xml.Writer)) func(*request) error {
	return func(q *request) error {
		w := s3xml.NewWriter(root)
		if fill != nil {
			fill(w)
		}
		return q.replyXML(w)
	}
}

// absent returns an operation that answers that a configuration is not there.
func absent(code s3err.Code) func(*request) error {
	return func(q *request) error { return s3err.New(code).With("BucketName", q.bucket) }
}

// nothingToDelete answers the deletion of a configuration that no bucket has.
func nothingToDelete(q *request) error { return q.reply(http.StatusNoContent) }

// blocked is the public access block that all buckets behave by.
func blocked(w *s3xml.Writer) {
	for _, flag := range []string{"BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"} {
		w.Bool(flag, true)
	}
}

// ownerPays is who pays for requests to all buckets.
func ownerPays(w *s3xml.Writer) { w.Text("Payer", "BucketOwner") }

// ownership is the ownership that all buckets enforce.
func ownership(w *s3xml.Writer) {
	w.Open("Rule")
	w.Text("ObjectOwnership", ownerEnforced)
	w.Close()
}

// getBucketTagging answers GetBucketTagging.
func (q *request) getBucketTagging() error {
	b, err := q.g.buckets.Read(q.ctx(), q.bucket)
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
