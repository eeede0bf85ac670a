package catalog

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// Day is how long a day of lifecycle rules lasts, unless [Catalog.Day] says otherwise.
const Day = 24 * time.Hour

// SetLifecycle sets the rules by which a filesystem's files move to other tiers. Their Day is the
// catalogue's.
func (c *Catalog) SetLifecycle(ctx context.Context, f *Filesystem, r machine.Rules) error {
	r.Day = uint32(c.Day / time.Millisecond)
	// Whoever looks for work in between finds no rules, and nothing to do.
	if err := c.Change(ctx, f, func(s *Settings) error {
		s.Tiers = true
		return nil
	}); err != nil {
		return err
	}
	return c.Rows(f).SetRules(ctx, &machine.SetRules{Rules: r})
}

// Lifecycle returns the rules of a filesystem, and what is in its tiers. It costs nothing where
// there never were rules.
func (c *Catalog) Lifecycle(ctx context.Context, f *Filesystem) (*machine.Lifecycle, error) {
	s, err := f.Settings()
	if err != nil || !s.Tiers {
		return &machine.Lifecycle{}, err
	}
	return c.Rows(f).Lifecycle(ctx)
}

// Tiers returns how much of a filesystem's data is in which tier. What is not in the standard one
// was counted by the last pass.
func (c *Catalog) Tiers(ctx context.Context, f *Filesystem, data uint64) (t machine.Tiers, err error) {
	l, err := c.Lifecycle(ctx, f)
	t[machine.TierIA] = min(l.Held[machine.TierIA], data)
	t[machine.TierArchive] = min(l.Held[machine.TierArchive], data-t[machine.TierIA])
	t[machine.TierStandard] = data - t[machine.TierIA] - t[machine.TierArchive]
	return t, err
}
