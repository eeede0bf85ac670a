package kmsapi

import (
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
)

type tag struct {
	TagKey   string  `valid:"required,max=128"`
	TagValue *string `valid:"required,max=256"`
}

// tagsOf refuses names that differ in case alone: policies cannot tell them apart.
func tagsOf(list []tag) (map[string]string, error) {
	tags, seen := map[string]string{}, map[string]bool{}
	for _, t := range list {
		name := strings.ToLower(t.TagKey)
		if seen[name] || strings.HasPrefix(name, "aws:") {
			return nil, refuse("TagException", "The tag key %q is specified more than once, or begins with aws:.", t.TagKey)
		}
		tags[t.TagKey], seen[name] = *t.TagValue, true
	}
	return tags, nil
}

type tagInput struct {
	ofKey
	Tags []tag `valid:"required"`
}

func (a *api) tagResource(q *access.Request, in *tagInput) (*query.None, error) {
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	k, err := a.key(q, in.KeyId, kms.Use{Keys: iam.Keys{}.RequestTags(tags)})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.Tag(q.Context(), k.ID, tags)
}

type untagInput struct {
	ofKey
	TagKeys []string `valid:"required" each:"min=1,max=128"`
}

func (a *api) untagResource(q *access.Request, in *untagInput) (*query.None, error) {
	k, err := a.key(q, in.KeyId, kms.Use{Keys: iam.Keys{}.Set("aws:TagKeys", in.TagKeys...)})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.Untag(q.Context(), k.ID, in.TagKeys)
}

type tagList struct {
	Tags []tag
	more
}

func (a *api) listResourceTags(q *access.Request, in *listOfKey) (*tagList, error) {
	k, err := a.key(q, in.KeyId, kms.Use{})
	out := &tagList{}
	for name, value := range k.Tags {
		out.Tags = append(out.Tags, tag{name, &value})
	}
	out.Tags, out.more = page(out.Tags, in.paging, func(t tag) string { return t.TagKey })
	return out, err
}
