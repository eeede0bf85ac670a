package federation

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
)

const maxTags = 50

// Tag is a tag of a provider or a session.
type Tag struct {
	Key   string  `valid:"required,max=128" pattern:"[\\p{L}\\p{Z}\\p{N}_.:/=+\\-@]+"`
	Value *string `valid:"required,max=256" pattern:"[\\p{L}\\p{Z}\\p{N}_.:/=+\\-@]*"`
}

// TagMap returns a request's tags by their keys. Its error is for the client.
func TagMap(tags []Tag) (map[string]string, error) {
	all, seen := map[string]string{}, map[string]bool{}
	for _, t := range tags {
		key := strings.ToLower(t.Key)
		if seen[key] || strings.HasPrefix(key, "aws:") {
			return nil, errors.New("the keys of tags must differ in more than case, and not begin with aws:")
		}
		all[t.Key], seen[key] = *t.Value, true
	}
	return all, nil
}

func (p *Provider) tagList() (tags []Tag) {
	for _, key := range slices.Sorted(maps.Keys(p.Tags)) {
		tags = append(tags, Tag{key, new(p.Tags[key])})
	}
	return tags
}

func (p *Provider) untag(key string) {
	maps.DeleteFunc(p.Tags, func(k, _ string) bool { return strings.EqualFold(k, key) })
}

type tagsToAdd struct {
	Tags []Tag `valid:"required,max=50"`
}

func (s *Providers) tag(q *access.Request, k Kind, arn string, in tagsToAdd) error {
	tags, err := TagMap(in.Tags)
	if err != nil {
		return invalid("%v", err)
	}
	return s.update(q, k, arn, iam.Keys{}.RequestTags(tags), func(p *Provider) error {
		for key := range tags {
			p.untag(key)
		}
		kept := p.Tags
		p.Tags = maps.Clone(tags)
		if maps.Copy(p.Tags, kept); len(p.Tags) > maxTags {
			return tooMany("tags of a provider", maxTags)
		}
		return nil
	})
}

type tagsToRemove struct {
	TagKeys []string `valid:"required,max=50" each:"min=1,max=128"`
}

func (s *Providers) untag(q *access.Request, k Kind, arn string, in tagsToRemove) error {
	return s.update(q, k, arn, iam.Keys{"aws:tagkeys": in.TagKeys}, func(p *Provider) error {
		for _, key := range in.TagKeys {
			p.untag(key)
		}
		return nil
	})
}

type page struct {
	Marker   string `valid:"max=320"`
	MaxItems *int   `valid:"min=1,max=1000"`
}

type tagPage struct {
	Tags        []Tag
	IsTruncated bool
	Marker      string
}

func (s *Providers) listTags(q *access.Request, k Kind, arn string, in page) (*tagPage, error) {
	_, p, err := s.read(q, k, arn, iam.Keys{})
	if err != nil {
		return nil, err
	}
	tags := slices.DeleteFunc(p.tagList(), func(t Tag) bool { return t.Key < in.Marker })
	if in.MaxItems != nil && len(tags) > *in.MaxItems {
		return &tagPage{tags[:*in.MaxItems], true, tags[*in.MaxItems].Key}, nil
	}
	return &tagPage{Tags: tags}, nil
}
