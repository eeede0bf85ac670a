package cloudwatch

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
)

const maxTags = 50

type tag struct {
	Key   string  `valid:"required,max=128" pattern:"[^[:cntrl:]]+"`
	Value *string `valid:"required,max=256" pattern:"[^[:cntrl:]]*"`
}

func tagMap(list []tag) (map[string]string, error) {
	tags := map[string]string{}
	for _, t := range list {
		if _, twice := tags[t.Key]; twice || strings.HasPrefix(strings.ToLower(t.Key), "aws:") {
			return nil, invalid("The tag %q is given twice, or begins with aws:.", t.Key)
		}
		tags[t.Key] = *t.Value
	}
	return tags, nil
}

type resourceInput struct {
	ResourceARN string `valid:"required,max=1024"`
}

// tagged is find for an ARN. What another account has is not there.
func (h *Handler) tagged(q *access.Request, get func(string) (*alarm.Alarm, error), arn string, keys iam.Keys) (a *alarm.Alarm, err error) {
	if name, ok := strings.CutPrefix(arn, h.arn(q, "")); ok {
		a, err = h.find(q, get, name, keys)
	} else {
		err = authorize(q, arn, keys)
	}
	if err == nil && a == nil {
		err = access.Errorf(http.StatusNotFound, "ResourceNotFoundException", "The account has no alarm %q.", arn)
	}
	return a, err
}

type tagResourceInput struct {
	resourceInput
	Tags []tag `valid:"required,max=50"`
}

func (h *Handler) tagResource(q *access.Request, in *tagResourceInput) (*query.None, error) {
	tags, err := tagMap(in.Tags)
	if err != nil {
		return nil, err
	}
	return nil, h.change(q, func(c *alarm.Change) error {
		a, err := h.tagged(q, c.Get, in.ResourceARN, iam.Keys{}.RequestTags(tags))
		if err != nil {
			return err
		}
		if a.Tags == nil {
			a.Tags = map[string]string{}
		}
		if maps.Copy(a.Tags, tags); len(a.Tags) > maxTags {
			return invalid("An alarm can have at most %d tags.", maxTags)
		}
		c.Save(a)
		return nil
	})
}

type untagResourceInput struct {
	resourceInput
	TagKeys []string `valid:"required,max=50" each:"min=1,max=128"`
}

func (h *Handler) untagResource(q *access.Request, in *untagResourceInput) (*query.None, error) {
	return nil, h.change(q, func(c *alarm.Change) error {
		a, err := h.tagged(q, c.Get, in.ResourceARN, iam.Keys{}.Set("aws:TagKeys", in.TagKeys...))
		if err != nil {
			return err
		}
		for _, key := range in.TagKeys {
			delete(a.Tags, key)
		}
		c.Save(a)
		return nil
	})
}

type listTagsOutput struct{ Tags []tag }

func (h *Handler) listTagsForResource(q *access.Request, in *resourceInput) (*listTagsOutput, error) {
	a, err := h.tagged(q, h.getter(q), in.ResourceARN, iam.Keys{})
	if err != nil {
		return nil, err
	}
	out := &listTagsOutput{}
	for _, key := range slices.Sorted(maps.Keys(a.Tags)) {
		out.Tags = append(out.Tags, tag{key, new(a.Tags[key])})
	}
	return out, nil
}
