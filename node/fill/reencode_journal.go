package fill

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A large write to a volume is acknowledged in a blob that only the journal names until it is flushed,
// and that may take for ever. Each check here must come before the rows are asked, because a flush
// hands the blob from the journal to the rows.

// mayBeJournaled reports whether a blob may be a write that was acknowledged in a journal. A put
// that has failed is not, so it does not hold up the replacement of a disk.
func (f *Filler) mayBeJournaled(ctx context.Context, pg *placement.PG, owner store.Owner, blob store.BlobID) (bool, error) {
	kept, err := f.cfg.Kept(ctx, owner, blob)
	if err == nil && !kept || !f.mayBeAcknowledged(ctx, pg, blob) {
		return false, nil
	}
	return kept, err
}

// checkNotJournaled fails if a journal that is not flushed may name a blob.
func (f *Filler) checkNotJournaled(ctx context.Context, owner store.Owner, blob store.BlobID) error {
	kept, err := f.cfg.Kept(ctx, owner, blob)
	if err != nil || !kept {
		return err
	}
	return store.Errorf(store.KindUnavailable, "check journals",
		"the journal of a volume in %s may name data on disks that are marked out; bring them back or reopen them, and delete the volume only if they are lost for good; "+
			"if the volume is intact, attach it for an hour or detach it", f.cfg.Root.View().Describe(owner.NS))
}

// checkNoneJournaled fails if any journal may name a blob that only a group's absent disks list. No id
// of such a blob is known, so it asks about the youngest that there can be: a journal that may name a
// blob may name all younger ones.
func (f *Filler) checkNoneJournaled(ctx context.Context, pg *placement.PG) error {
	var lastOut int64
	for _, id := range slices.Concat(pg.Holders, pg.Sources()) {
		if d := f.cfg.Root.View().Disk(id); !placement.AdminState(d.GetAdmin()).Counted() {
			lastOut = max(lastOut, d.GetChangedMs())
		}
	}
	youngest := store.MakeBlobID(uint32(pg.ID), uint32(max(store.Time(lastOut).CreatedSeconds(), 0)), 0, 0)
	owners, err := f.cfg.Keepers(ctx)
	if err != nil {
		return err
	}
	for _, owner := range owners {
		if err := f.checkNotJournaled(ctx, owner, youngest); err != nil {
			return err
		}
	}
	return nil
}
