package efs

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// Limits of tags, in characters.
const (
	maxTags     = 50
	maxTagKey   = 128
	maxTagValue = 256
)

func checkTags(tags []catalog.Tag) error {
	seen := map[string]bool{}
	for _, t := range tags {
		switch {
		case t.Key == "" || utf8.RuneCountInString(t.Key) > maxTagKey || utf8.RuneCountInString(t.Value) > maxTagValue:
			return bad("A tag key must have 1 to %d characters, and its value at most %d.", maxTagKey, maxTagValue)
		case strings.HasPrefix(strings.ToLower(t.Key), "aws:"):
			return bad("Tag keys must not begin with aws:.")
		case seen[t.Key]:
			return bad("The tag %q is specified more than once.", t.Key)
		}
		seen[t.Key] = true
	}
	if len(tags) > maxTags {
		return bad("A resource can have at most %d tags.", maxTags)
	}
	return nil
}

// nameOf returns what people call a resource.
func nameOf(tags []catalog.Tag) string {
	for _, t := range tags {
		if t.Key == "Name" {
			return t.Value
		}
	}
	return ""
}

// listed returns tags as an answer has them: a list, though it may be empty.
func listed(tags []catalog.Tag) []catalog.Tag { return append([]catalog.Tag{}, tags...) }

// retag has f change the tags of the filesystem or access point that the path names.
func (q *request) retag(f func([]catalog.Tag) []catalog.Tag) error {
	change := func(tags *[]catalog.Tag) error {
		*tags = f(*tags)
		return checkTags(*tags)
	}
	if !isAccessPoint(q.id) {
		fs, err := q.usable(q.id)
		if err != nil {
			return err
		}
		return q.cfg.Files.Change(q.Context(), fs, func(s *catalog.Settings) error { return change(&s.Tags) })
	}
	fs, p, err := q.findAccessPoint(q.id)
	if err != nil {
		return err
	}
	return q.cfg.Files.Change(q.Context(), fs, func(s *catalog.Settings) error {
		now := s.AccessPoint(p.ID)
		if now == nil {
			return noAccessPoint(p.ID)
		}
		return change(&now.Tags)
	})
}

func tagResource(q *request) (any, error) {
	var in struct{ Tags []catalog.Tag }
	err := q.body(&in)
	if err == nil {
		err = checkTags(in.Tags)
	}
	if err != nil {
		return nil, err
	}
	q.sets(in.Tags)
	return nil, q.retag(func(tags []catalog.Tag) []catalog.Tag {
		for _, t := range in.Tags {
			tags = without(tags, t.Key)
		}
		return append(tags, in.Tags...)
	})
}

func without(tags []catalog.Tag, key string) []catalog.Tag {
	return filter(tags, func(t catalog.Tag) bool { return t.Key != key })
}

func untagResource(q *request) (any, error) {
	if len(q.Query) == 0 {
		return nil, bad("The parameter tagKeys is missing.")
	}
	var keys []string
	for _, p := range q.Query {
		keys = append(keys, p.Value)
	}
	return nil, q.untag(keys)
}

func (q *request) untag(keys []string) error {
	q.keys["aws:tagkeys"] = keys
	return q.retag(func(tags []catalog.Tag) []catalog.Tag {
		return filter(tags, func(t catalog.Tag) bool { return !slices.Contains(keys, t.Key) })
	})
}

// tags returns a page of the tags of what the path names; see [page].
func (q *request) tags(most, token string) (tags []catalog.Tag, next string, err error) {
	if isAccessPoint(q.id) {
		_, p, err := q.findAccessPoint(q.id)
		if err != nil {
			return nil, "", err
		}
		tags = p.Tags
	} else {
		f, err := q.find(q.id)
		if err != nil {
			return nil, "", err
		}
		s, err := f.Settings()
		if err != nil {
			return nil, "", err
		}
		tags = s.Tags
	}
	tags = listed(tags)
	slices.SortFunc(tags, func(a, b catalog.Tag) int { return strings.Compare(a.Key, b.Key) })
	return page(q, most, token, tags, func(t catalog.Tag) string { return t.Key })
}

func listTagsForResource(q *request) (any, error) {
	tags, next, err := q.tags("MaxResults", "NextToken")
	return struct {
		Tags      []catalog.Tag
		NextToken string `json:",omitempty"`
	}{tags, next}, err
}

// ofFileSystem keeps the older operations on tags to filesystems.
func ofFileSystem(run func(*request) (any, error)) func(*request) (any, error) {
	return func(q *request) (any, error) {
		if isAccessPoint(q.id) {
			return nil, bad("For an access point use TagResource, UntagResource and ListTagsForResource.")
		}
		return run(q)
	}
}

func deleteTags(q *request) (any, error) {
	var in struct{ TagKeys []string }
	if err := q.body(&in); err != nil {
		return nil, err
	}
	if len(in.TagKeys) == 0 {
		return nil, bad("TagKeys is missing.")
	}
	return nil, q.untag(in.TagKeys)
}

func describeTags(q *request) (any, error) {
	tags, next, err := q.tags("MaxItems", "Marker")
	return struct {
		Marker     string `json:",omitempty"`
		Tags       []catalog.Tag
		NextMarker string `json:",omitempty"`
	}{q.Query.Get("Marker"), tags, next}, err
}
