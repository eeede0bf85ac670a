package volumeops

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// Removal is a tag to delete. If it is Exact, only a tag with that value is deleted.
type Removal struct {
	machine.Tag
	Exact bool
}

// Tag sets tags on volumes and snapshots.
func (s *Service) Tag(c *caller.Caller, ids []string, tags []machine.Tag) error {
	return s.retag(c, "ec2:CreateTags", ids, tags, nil)
}

// Untag deletes tags of volumes and snapshots.
func (s *Service) Untag(c *caller.Caller, ids []string, removals []Removal) error {
	return s.retag(c, "ec2:DeleteTags", ids, nil, removals)
}

// retag changes one resource after the other, as EC2 does: what was changed before a failure stays.
// The caller must have the action on all of them first.
func (s *Service) retag(c *caller.Caller, action string, ids []string, set []machine.Tag, removals []Removal) error {
	named := slices.Clone(set)
	for _, r := range removals {
		named = append(named, r.Tag)
	}
	keys := permit.RequestTags(named)
	var changes []func() error
	for _, id := range ids {
		if strings.HasPrefix(id, "snap-") {
			x, err := s.snapshot(c, action, id, keys)
			if err != nil {
				return err
			}
			changes = append(changes, func() error {
				return s.volumes.TagSnapshot(c.Context(), c.Scope(), x.ID, set, removed(removals, x.Tags))
			})
			continue
		}
		v, err := s.volume(c, action, id, keys)
		if err != nil {
			return err
		}
		changes = append(changes, func() error { return s.volumes.TagVolume(c.Context(), c.Scope(), v.ID, set, removed(removals, v.Tags)) })
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	for _, change := range changes {
		if err := change(); err != nil {
			return err
		}
	}
	return nil
}

// removed returns the keys to delete of a resource that has some tags.
func removed(removals []Removal, has []machine.Tag) (keys []string) {
	for _, r := range removals {
		if !r.Exact || slices.Contains(has, r.Tag) {
			keys = append(keys, r.Key)
		}
	}
	return keys
}
