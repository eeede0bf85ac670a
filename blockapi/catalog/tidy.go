package catalog

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// CheckDelay is how long a change of a family may wait for its background jobs.
const CheckDelay = 5 * time.Minute

// FamilyJob returns a background job that runs for a family after each change of its rows.
func FamilyJob(name string, run func(context.Context, store.NS) (schedule.Next, error)) schedule.Job {
	return entryJob(name, store.NameVolume, store.Name.NS, func(ctx context.Context, n store.Name) (schedule.Next, error) {
		return run(ctx, n.NS())
	})
}

// entryJob returns a job for the entries of a kind that belong to a family.
func entryJob(name string, kind store.NameKind, family func(store.Name) store.NS, run func(context.Context, store.Name) (schedule.Next, error)) schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: name, Of: kind, Watches: store.AllCols, Service: store.KindBlock, Namespace: family},
		Wants:   func(n store.Name) bool { return family(n) != 0 },
		Delay:   CheckDelay,
		AtOnce:  2,
		Label:   label,
		Run:     func(ctx context.Context, r *schedule.Run) (schedule.Next, error) { return run(ctx, r.Resource) },
	}
}

// label names a family after its first volume.
func label(n store.Name) string {
	if n.Kind != store.NameVolume {
		return n.Name
	}
	return VolumeID{Family: n.NS(), Branch: 1}.String()
}

// Jobs returns the jobs that remove what deletions and crashes left in the registry: names of
// volumes that are gone, families in which nothing is left, and their guests. Any number may run at once.
func (c *Catalog) Jobs() []schedule.Job {
	return []schedule.Job{
		entryJob("volume-name-release", store.NameExport, familyOfExport, c.tidyName),
		entryJob("volume-family-removal", store.NameVolume, store.Name.NS, c.tidyFamily),
		schedule.Periodic("volume-share-removal", 2*CheckDelay, c.tidyGuests),
	}
}

// Tidy runs all of [Catalog.Jobs] now. It goes on behind what it cannot tidy and returns all errors.
func (c *Catalog) Tidy(ctx context.Context) error {
	_, err := schedule.RunAll(ctx, c.names, c.Jobs()...)
	return err
}

func familyOfExport(n store.Name) store.NS {
	id, _ := decodeExport(n) // requests report a name that is damaged
	return id.Family
}

func (c *Catalog) tidyName(ctx context.Context, n store.Name) (schedule.Next, error) {
	_, err := c.release(ctx, n)
	return schedule.Idle, err
}

func (c *Catalog) tidyFamily(ctx context.Context, n store.Name) (schedule.Next, error) {
	if wait := settle - clustertime.Since(n.Created.Std()); wait > 0 {
		empty, err := c.empty(ctx, n.NS())
		if err != nil || !empty {
			return schedule.Idle, err
		}
		return schedule.After(wait, "the first volume of a new family"), nil
	}
	_, err := c.retire(ctx, familyOf(n))
	if lost(err) {
		return schedule.After(CheckDelay, "its next check"), nil
	}
	return schedule.Idle, err
}

// tidyGuests reads the guests first: a family that is missing by then is gone and
// never comes back.
func (c *Catalog) tidyGuests(ctx context.Context) error {
	guests := make(map[store.NS][]store.Name)
	err := c.guests(ctx, "", func(ns store.NS, n store.Name) error {
		guests[ns] = append(guests[ns], n)
		return nil
	})
	if err != nil || len(guests) == 0 {
		return err
	}
	err = c.each(ctx, store.NameVolume, "", "", func(n store.Name) error {
		delete(guests, n.NS())
		return nil
	})
	if err != nil {
		return err
	}
	var errs []error
	for _, left := range guests {
		for _, n := range left {
			if err := c.names.DeleteName(ctx, store.NameBlock, n.Name, n.Gen); !lost(err) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}
