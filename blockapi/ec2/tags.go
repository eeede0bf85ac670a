package ec2

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// createTags and deleteTags change the tags of several resources, one after the
// other, as EC2 does: what was changed before a failure stays. The caller must have the
// right to all of them first.
func createTags(q *request) (result, error) {
	ids, tags := q.list("ResourceId"), q.tagList()
	if len(tags) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter Tag")
	}
	return q.retag(ids, tags, nil, permit.RequestTags(tags))
}

func deleteTags(q *request) (result, error) {
	var tags []machine.Tag
	var remove removals
	ids := q.list("ResourceId")
	q.each("Tag", func(p *params) {
		tags = append(tags, machine.Tag{Key: p.str("Key"), Value: p.str("Value")})
		value, exact := p.values.Lookup(p.prefix + "Value")
		remove = append(remove, removal{p.str("Key"), value, exact})
	})
	if len(remove) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter Tag")
	}
	return q.retag(ids, nil, remove, permit.RequestTags(tags))
}

// removal is a tag to delete. If the request gives a value, only a tag with that value is deleted.
type removal struct {
	key, value string
	exact      bool
}

type removals []removal

// keys returns what to delete of a resource that has the given tags.
func (all removals) keys(has []machine.Tag) (keys []string) {
	for _, r := range all {
		if !r.exact || slices.Contains(has, machine.Tag{Key: r.key, Value: r.value}) {
			keys = append(keys, r.key)
		}
	}
	return keys
}

func (q *request) retag(ids []string, set []machine.Tag, remove removals, asked iam.Keys) (result, error) {
	if len(ids) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter ResourceId")
	}
	var needs []need
	var changes []func() error
	for _, id := range ids {
		if strings.HasPrefix(id, "snap-") {
			snap := q.parseSnapshot(id)
			needs = append(needs, q.onSnapshot(snap, asked))
			changes = append(changes, func() error {
				s, err := q.volumes.Snapshot(q.ctx, q.who, snap)
				if err != nil {
					return err
				}
				return q.volumes.TagSnapshot(q.ctx, q.who, snap, set, remove.keys(s.Tags))
			})
		} else {
			vol := q.parseVolume(id)
			needs = append(needs, q.onVolume(vol, asked))
			changes = append(changes, func() error {
				v, err := q.volumes.Volume(q.ctx, q.who, vol)
				if err != nil {
					return err
				}
				return q.volumes.TagVolume(q.ctx, q.who, vol, set, remove.keys(v.Tags))
			})
		}
	}
	if err := q.ready(needs...); err != nil {
		return nil, err
	}
	for _, change := range changes {
		if err := change(); err != nil {
			return nil, err
		}
	}
	return &done{Return: true}, nil
}

// tagItem is a tag with what bears it.
type tagItem struct {
	ResourceID   string `xml:"resourceId"`
	ResourceType string `xml:"resourceType"`
	tag
	place string // for the next page
}

// tagFilters are the filters of DescribeTags.
var tagFilters = filters[*tagItem]{
	"key":           func(t *tagItem) []string { return []string{t.Key} },
	"resource-id":   func(t *tagItem) []string { return []string{t.ResourceID} },
	"resource-type": func(t *tagItem) []string { return []string{t.ResourceType} },
	"value":         func(t *tagItem) []string { return []string{t.Value} },
	tagged:          func(t *tagItem) []string { return []string{t.Key + "\x00" + t.Value} },
}

func describeTags(q *request) (result, error) {
	page := q.page(false)
	from := q.bearers(page.token)
	keep := tagFilters.read(q.params)
	if err := q.ready(); err != nil {
		return nil, err
	}
	return fill(page, "tagSet", from, func(t tagItem) tagItem { return t }, keep, func(t *tagItem) string { return t.place })
}

// bearers lists the tags of the caller's volumes, then those of his snapshots, behind
// a place: a resource and how many of its tags were listed, "vol-…/3".
func (q *request) bearers(place string) iter.Seq2[tagItem, error] {
	at, count, _ := strings.Cut(place, "/")
	skip, err := strconv.Atoi(count)
	if place != "" && err != nil {
		q.fail("InvalidParameterValue", "The token is invalid.")
	}
	var vol catalog.VolumeID
	var snap catalog.SnapshotID
	ofSnapshots := strings.HasPrefix(at, "snap-")
	if ofSnapshots {
		snap = q.parseSnapshot(at)
		snap.Number--
	} else if vol = q.parseVolume(at); at != "" {
		vol.Branch--
	}
	return func(yield func(tagItem, error) bool) {
		give := func(id, kind string, tags []machine.Tag) bool {
			for i, t := range tags {
				if id == at && i < skip {
					continue
				}
				if !yield(tagItem{id, kind, tag(t), id + "/" + strconv.Itoa(i+1)}, nil) {
					return false
				}
			}
			return true
		}
		if !ofSnapshots {
			for v, err := range q.volumes.Volumes(q.ctx, q.who, machine.VolumeActive, vol) {
				if err != nil {
					yield(tagItem{}, err)
					return
				}
				if !give(v.ID.String(), "volume", v.Tags) {
					return
				}
			}
		}
		for s, err := range q.volumes.Snapshots(q.ctx, q.who, false, snap) {
			if err != nil {
				yield(tagItem{}, err)
				return
			}
			if !give(s.ID.String(), "snapshot", s.Tags) {
				return
			}
		}
	}
}
