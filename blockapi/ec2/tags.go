package ec2

import (
	"iter"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
)

func createTags(q *request) (result, error) {
	ids, tags := q.tagged(), q.tagList()
	if len(tags) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter Tag")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.Tag(q.caller, ids, tags)
}

func deleteTags(q *request) (result, error) {
	var removals []volumeops.Removal
	ids := q.tagged()
	q.each("Tag", func(p *params) {
		_, exact := p.values.Lookup(p.prefix + "Value")
		removals = append(removals, volumeops.Removal{Tag: machine.Tag{Key: p.str("Key"), Value: p.str("Value")}, Exact: exact})
	})
	if len(removals) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter Tag")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.Untag(q.caller, ids, removals)
}

// tagged takes the ids of the volumes and snapshots whose tags a request changes.
func (q *request) tagged() []string {
	ids := q.list("ResourceId")
	if len(ids) == 0 {
		q.fail("MissingParameter", "The request must contain the parameter ResourceId")
	}
	for _, id := range ids {
		if strings.HasPrefix(id, "snap-") {
			q.parseSnapshot(id)
		} else {
			q.parseVolume(id)
		}
	}
	return ids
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
	if err := q.describe(); err != nil {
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
			for v, err := range q.listing.Volumes(machine.VolumeActive, vol) {
				if err != nil {
					yield(tagItem{}, err)
					return
				}
				if !give(v.ID.String(), "volume", v.Tags) {
					return
				}
			}
		}
		for s, err := range q.listing.Snapshots(false, snap) {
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
