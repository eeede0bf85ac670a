package objectapi

import (
	"net/http"
	"slices"

	"cairn/objectapi/machine"
	"cairn/objectapi/s3err"
	"cairn/objectapi/s3xml"
)

// listTagsForResource answers ListTagsForResource. Unlike GetBucketTagging it takes no tags
// for an answer.
func (q *request) listTagsForResource() error {
	entry, err := q.g.store.ReadName(q.ctx(), q.entry.Kind, q.bucket)
	if err != nil {
		return bucketGone(err)
	}
	attrs, err := decodeAttrs(entry.Attrs)
	if err != nil {
		return err
	}
	w := s3xml.NewWriterIn(controlNamespace, "ListTagsForResourceResult")
	writeTags(w, "Tags", attrs.tags)
	return q.replyXML(w)
}

// tagResource answers TagResource: it adds tags to the bucket's, or changes their values.
func (q *request) tagResource() error {
	doc, err := q.readDocument(false)
	if err != nil {
		return err
	}
	root, err := s3xml.Parse(doc)
	if err != nil || root.Name != "TagResourceRequest" || root.Child("Tags") == nil {
		return s3err.New(s3err.MalformedXML).Because(err)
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
	var refused error
	err := q.updateAttrs(func(a *bucketAttrs) {
		tags := slices.DeleteFunc(slices.Clone(a.tags), func(t machine.Pair) bool { return slices.Contains(removed, t.Name) })
		tags = append(tags, added...)
		if refused = checkTags(tags, maxBucketTags, "Bucket"); refused == nil {
			a.tags = tags
		}
	})
	if err != nil {
		return err
	}
	if refused != nil {
		return refused
	}
	return q.reply(http.StatusNoContent)
}
