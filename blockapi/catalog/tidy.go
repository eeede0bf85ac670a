package catalog

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/store"
)

// Tidy removes what deletions and crashes left in the registry: names of volumes
// that are gone, families in which nothing is left, and their guests. It goes on
// behind what it cannot tidy and returns all errors. Any number may run at once.
func (c *Catalog) Tidy(ctx context.Context) error {
	var errs []error
	note := func(err error) {
		if err != nil && !lost(err) {
			errs = append(errs, err)
		}
	}
	note(c.each(ctx, store.NameExport, "", "", func(n store.Name) (bool, error) {
		_, err := c.release(ctx, n)
		note(err)
		return false, ctx.Err()
	}))
	note(c.tidyFamilies(ctx, note))
	return errors.Join(errs...)
}

// tidyFamilies reads the guests first: a family that is missing by then is gone and
// never comes back.
func (c *Catalog) tidyFamilies(ctx context.Context, note func(error)) error {
	guests := make(map[store.NS][]store.Name)
	err := c.guests(ctx, "", func(ns store.NS, n store.Name) error {
		guests[ns] = append(guests[ns], n)
		return nil
	})
	if err != nil {
		return err
	}
	err = c.each(ctx, store.NameVolume, "", "", func(n store.Name) (bool, error) {
		f := familyOf(n)
		gone, err := c.retire(ctx, f)
		if note(err); !gone {
			delete(guests, f.NS)
		}
		return false, ctx.Err()
	})
	if err != nil {
		return err
	}
	for _, left := range guests {
		for _, n := range left {
			note(c.names.DeleteName(ctx, store.NameBlock, n.Name, n.Gen))
		}
	}
	return ctx.Err()
}
