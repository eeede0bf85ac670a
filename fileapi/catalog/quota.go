package catalog

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"github.com/cairn-storage/cairn/store"
)

// ReasonFilesystems is the reason of [store.KindTooLarge] for an account that has as many
// filesystems as its quota allows.
const ReasonFilesystems = "filesystems"

// room refuses a filesystem of a name if the owner has enough others that were made before the
// entry with a number.
func (c *Catalog) room(ctx context.Context, owner, name string, before uint64) error {
	if c.Accounts == nil {
		return nil
	}
	s, err := c.Accounts.Settings(ctx, owner)
	if err != nil || s.Quota.Filesystems == 0 {
		return err
	}
	all, err := c.List(ctx, owner)
	var others int64
	for _, f := range all {
		if f.Name == name && before == math.MaxUint64 {
			return nil // it is not made, but found
		}
		if !f.Deleting && f.entry.ID < before {
			others++
		}
	}
	if err != nil || others < s.Quota.Filesystems {
		return err
	}
	return &store.Error{
		Op: "create filesystem", Kind: store.KindTooLarge, Reason: ReasonFilesystems, Resource: fmt.Sprintf("%q", name),
		Hint: fmt.Sprintf("the account %s can have at most %d filesystems; delete one, or ask for a larger quota", s.Name, s.Quota.Filesystems),
	}
}

// admit deletes a new filesystem again if others have taken the last places since [Catalog.room]
// was asked. Entries are numbered in the order in which they were made, so all agree on who stays.
func (c *Catalog) admit(ctx context.Context, f *Filesystem) error {
	err := c.room(ctx, f.Owner, f.Name, f.entry.ID)
	if store.ReasonOf(err) == ReasonFilesystems {
		return cmp.Or(c.Delete(ctx, f, true), err)
	}
	return err
}
