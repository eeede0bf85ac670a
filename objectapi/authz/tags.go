package authz

import (
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// maxTags is how many tags of a request are looked at. No operation accepts as many.
const maxTags = 64

// tagFamilies are the keys of the form family/name, whose value is that of the tag.
var tagFamilies = map[string]func(*Question) []machine.Pair{
	"s3:existingobjecttag": (*Question).existingTags,
	"s3:requestobjecttag":  (*Question).requestedObjectTags,
	"aws:requesttag":       (*Question).requestedBucketTags,
	"aws:resourcetag":      (*Question).bucketTags,
	"s3:buckettag":         (*Question).bucketTags,
}

// tagKeys are the keys whose values are the names of tags.
var tagKeys = map[string]func(*Question) []machine.Pair{
	"s3:requestobjecttagkeys": (*Question).requestedObjectTags,
	"aws:tagkeys":             (*Question).requestedBucketTags,
}

// tagValues returns the values of a key about tags. As everywhere in IAM the case of a key
// does not count, so family/name may have several.
func (q *Question) tagValues(key string) (values []string) {
	family, name, _ := strings.Cut(key, "/")
	if tags := tagKeys[key]; tags != nil {
		for _, t := range tags(q) {
			values = append(values, t.Name)
		}
	} else if tags := tagFamilies[family]; tags != nil {
		for _, t := range tags(q) {
			if strings.ToLower(t.Name) == name {
				values = append(values, t.Value)
			}
		}
	}
	return values
}

func (q *Question) existingTags() []machine.Pair {
	if !q.is(seesTags) || q.New {
		return nil
	}
	if rec := fact(q, q.Facts.Object); rec != nil {
		return rec.Tags
	}
	return nil
}

func (q *Question) bucketTags() []machine.Pair {
	if !q.Bucket.Has(ABAC.Field) {
		return nil
	}
	return fact(q, q.Bucket.Tags)
}

// requestedObjectTags returns the tags that the object is going to have.
func (q *Question) requestedObjectTags() (tags []machine.Pair) {
	switch {
	case q.Operation == "CopyObject" && headerValue(q.Header, "x-amz-tagging-directive") != "REPLACE":
		return fact(q, q.Facts.CopiedTags)
	case q.Operation == "PutObjectTagging", q.Operation == "PostObject" && len(fact(q, q.Facts.Document)) > 0:
		return q.documentTags("TagSet")
	case !q.New:
		return nil
	}
	params, _ := uri.ParseQuery(q.described("x-amz-tagging")) // the operation refuses what this cannot read
	for _, p := range params[:min(len(params), maxTags)] {
		tags = append(tags, machine.Pair(p))
	}
	return tags
}

func (q *Question) requestedBucketTags() (tags []machine.Pair) {
	switch q.Operation {
	case "PutBucketTagging":
		return q.documentTags("TagSet")
	case "TagResource", "CreateBucket":
		return q.documentTags("Tags")
	case "UntagResource":
		for _, p := range q.Query {
			if p.Name == "tagKeys" {
				tags = append(tags, machine.Pair{Name: p.Value})
			}
		}
	}
	return tags
}

func (q *Question) documentTags(element string) (tags []machine.Pair) {
	set := q.document().Child(element)
	if set == nil {
		return nil
	}
	for _, t := range set.Children[:min(len(set.Children), maxTags)] {
		name, _ := t.Value("Key")
		value, _ := t.Value("Value")
		tags = append(tags, machine.Pair{Name: name, Value: value})
	}
	return tags
}
