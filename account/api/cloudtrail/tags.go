package cloudtrail

import (
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/account/iam"
)

const maxTags = 50

type tag struct {
	Key   string `valid:"required,max=128"`
	Value string `valid:"max=256"`
}

func requestTags(list []tag) iam.Keys {
	tags, keys := map[string]string{}, iam.Keys{}
	for _, t := range list {
		tags[t.Key] = t.Value
	}
	keys.RequestTags(tags)
	return keys
}

func addTags(to *trail.Trail, list []tag) error {
	if to.Tags == nil {
		to.Tags = map[string]string{}
	}
	for _, t := range list {
		if strings.HasPrefix(strings.ToLower(t.Key), "aws:") {
			return refuse("InvalidTagParameter", "The key of a tag must not begin with aws:.")
		}
		// Conditions name keys without their case, so there must be no two that differ only in it.
		maps.DeleteFunc(to.Tags, func(key, _ string) bool { return strings.EqualFold(key, t.Key) })
		if to.Tags[t.Key] = t.Value; len(to.Tags) > maxTags {
			return refuse("TagsLimitExceeded", "A trail can have at most %d tags.", maxTags)
		}
	}
	return nil
}

type tagsInput struct {
	ResourceId string `valid:"required"`
	TagsList   []tag  `valid:"required,max=200"`
}

func (in *tagsInput) keys() iam.Keys { return requestTags(in.TagsList) }

func (s *Service) addTags(q *access.Request, in *tagsInput) (*query.None, error) {
	return nil, s.change(q, in.ResourceId, in.keys, func(t *trail.Trail) error { return addTags(t, in.TagsList) })
}

func (s *Service) removeTags(q *access.Request, in *tagsInput) (*query.None, error) {
	return nil, s.change(q, in.ResourceId, in.keys, func(t *trail.Trail) error {
		for _, gone := range in.TagsList {
			delete(t.Tags, gone.Key)
		}
		return nil
	})
}

type listTagsInput struct {
	ResourceIdList []string `valid:"required,min=1,max=20"`
}

type resourceTags struct {
	ResourceId string
	TagsList   []tag
}

type listTagsOutput struct{ ResourceTagList []resourceTags }

func (s *Service) listTags(q *access.Request, in *listTagsInput) (*listTagsOutput, error) {
	out := &listTagsOutput{}
	for _, name := range in.ResourceIdList {
		t, err := s.find(q, name, noKeys())
		if err != nil {
			return nil, err
		}
		r := resourceTags{ResourceId: t.ARN(s.cfg.Region)}
		for _, key := range slices.Sorted(maps.Keys(t.Tags)) {
			r.TagsList = append(r.TagsList, tag{key, t.Tags[key]})
		}
		out.ResourceTagList = append(out.ResourceTagList, r)
	}
	return out, nil
}
