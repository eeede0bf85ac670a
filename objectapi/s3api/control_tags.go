package s3api

import (
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// listTagsForResource answers ListTagsForResource. Unlike GetBucketTagging it takes no tags
// for an answer.
func (q *request) listTagsForResource() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	tags, err := b.Tags()
	if err != nil {
		return err
	}
	w := s3xml.NewWriterIn(controlNamespace, "ListTagsForResourceResult")
	writeTags(w, "Tags", tags)
	return q.replyXML(w)
}

// tagResource answers TagResource: it adds tags to the bucket's, or changes their values.
func (q *request) tagResource() error {
	doc, err := q.readDocument(false)
	if err != nil {
		return err
	}
	root, err := s3xml.ParseAs[struct{ Tags tagList }](doc, "TagResourceRequest")
	if err != nil {
		return err
	}
	if root.Child("Tags") == nil {
		return s3err.Msg(s3err.MalformedXML, "TagResourceRequest needs Tags.")
	}
	added, err := parseTags(root.Child("Tags"), maxBucketTags, "Bucket")
	if err != nil {
		return err
	}
	return q.changeBucketTags(added, nil)
}

// untagResource answers UntagResource. A tag that is not there is no error.
func (q *request) untagResource() error {
	var removed []string
	for _, p := range q.query {
		if p.Name == "tagKeys" {
			removed = append(removed, p.Value)
		}
	}
	if len(removed) == 0 {
		return invalidArgument("tagKeys", "", "Name at least one tag to remove.")
	}
	return q.changeBucketTags(nil, removed)
}

func (q *request) changeBucketTags(added []machine.Pair, removed []string) error {
	for _, t := range added {
		removed = append(removed, t.Name)
	}
	return q.changeBucket(http.StatusNoContent, func(now *bucket.Bucket, docs *bucket.Docs) error {
		tags, err := now.Tags()
		if err != nil {
			return err
		}
		tags = slices.DeleteFunc(slices.Clone(tags), func(t machine.Pair) bool { return slices.Contains(removed, t.Name) })
		tags = append(tags, added...)
		err = checkTags(tags, maxBucketTags, "Bucket")
		docs[bucket.FieldTags] = bucket.EncodeTags(tags)
		return err
	})
}
