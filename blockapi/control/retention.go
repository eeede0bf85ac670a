package control

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Retention has volumes and snapshots that are deleted stay in the recycle bin. Of
// several that hold, the longest counts.
type Retention struct {
	Name string      `json:"name"` // as a volume's may be
	Tag  machine.Tag `json:"tag"`  // that they bear; without a key: all
	Days uint32      `json:"days"`
}

const retentionPrefix = "retention/"

// AddRetention makes a rule for what is deleted from now on. Error: [store.KindExists].
func (s *Service) AddRetention(ctx context.Context, x *Retention) error {
	if err := catalog.CheckName(x.Name); err != nil {
		return err
	}
	if x.Days < 1 || x.Days > machine.MaxRetain || x.Tag.Key == "" && x.Tag.Value != "" {
		return &store.Error{Op: "create retention", Kind: store.KindInvalid, Resource: x.Name, Hint: "specify 1 to 3,650 days, and either a tag with a key or no tag"}
	}
	return s.addRule(ctx, retentionPrefix+x.Name, x)
}

// Retentions lists the rules by name.
func (s *Service) Retentions(ctx context.Context) ([]*Retention, error) {
	return rules[Retention](ctx, s, retentionPrefix)
}

// RemoveRetention ends a rule. What is in the recycle bin stays there for its time.
func (s *Service) RemoveRetention(ctx context.Context, name string) error {
	return s.removeRule(ctx, retentionPrefix+name)
}

// retain returns how many days something with these tags is to stay in the recycle bin,
// if somebody wants so many at least.
func (s *Service) retain(ctx context.Context, tags []machine.Tag, days uint32) (uint32, error) {
	all, err := s.Retentions(ctx)
	for _, x := range all {
		if x.Tag.Key == "" || slices.Contains(tags, x.Tag) {
			days = max(days, x.Days)
		}
	}
	return days, err
}
