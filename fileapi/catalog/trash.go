package catalog

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Removed is something that was removed and can be restored.
type Removed struct {
	machine.Removal
	Path string // that it had last
	// late says that it was removed during a restore's listing, which may lack what was removed before it.
	late bool
}

// ID tells an entry of the trash from others with the same path.
func (x *Removed) ID() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %d %s", x.Removed, x.Attr.Ino, x.Dir, x.Name))
	return hex.EncodeToString(sum[:8])
}

// SetTrash sets how long what is removed from a filesystem can be restored; 0: not at all.
func (c *Catalog) SetTrash(ctx context.Context, f *Filesystem, keep time.Duration) error {
	if err := c.upgradeRemovals(ctx, f); err != nil && !store.Is(err, store.KindNoSpace) {
		return err
	}
	return c.Rows(f).SetTrash(ctx, &machine.SetTrash{Keep: uint64(keep.Milliseconds())})
}

// upgradeRemovals switches a filesystem to the removals of cluster version 4, unless it has them or is a replica.
func (c *Catalog) upgradeRemovals(ctx context.Context, f *Filesystem) error {
	upgraded, err := c.Rows(f).RemovalsUpgraded(ctx)
	if err != nil || upgraded {
		return err
	}
	err = c.Rows(f).UpgradeRemovals(ctx)
	if store.ReasonOf(err) == machine.ReasonReadOnly {
		return nil
	}
	return err
}

// EmptyTrash gives the space of the trash back, soon.
func (c *Catalog) EmptyTrash(ctx context.Context, f *Filesystem) error {
	return c.Rows(f).EmptyTrash(ctx)
}

// Trash lists what can be restored, the oldest first.
func (c *Catalog) Trash(ctx context.Context, f *Filesystem) ([]Removed, error) {
	t, err := listTrash(ctx, c.Rows(f))
	if err != nil {
		return nil, err
	}
	for i := range t.trash {
		if err := t.paths.fill(ctx, &t.trash[i]); err != nil {
			return nil, err
		}
	}
	return t.trash, nil
}

// trashListing is what a trash holds.
type trashListing struct {
	trash  []Removed // without paths
	paths  *paths
	cutoff store.Time // what was deleted earlier may have left the trash
}

func listTrash(ctx context.Context, rows *machine.Client) (*trashListing, error) {
	all, err := rows.Trash(ctx, machine.MaxPage)
	if err != nil {
		return nil, err
	}
	expired := max(time.Now().UnixMilli()-int64(all.Keep), 0)
	t := &trashListing{cutoff: max(all.Emptied, store.Time(expired))}
	t.paths = newPaths(rows, t.cutoff)
	t.paths.addRemoved(all.List)
	for _, x := range all.List {
		t.trash = append(t.trash, Removed{Removal: x})
	}
	return t, nil
}

// listWholeTrees is listTrash for a restore. Ranges are listed one after another, so a listing can have a
// directory without its last contents. The next listing has those. All else that only that one has is late.
func listWholeTrees(ctx context.Context, rows *machine.Client) (*trashListing, error) {
	first, err := rows.Trash(ctx, machine.MaxPage)
	if err != nil {
		return nil, err
	}
	t, err := listTrash(ctx, rows)
	if err != nil {
		return nil, err
	}
	settled := map[machine.TrashKey]bool{}
	var dirs []machine.Ino // whose contents are settled
	add := func(x *machine.Removal) {
		settled[x.Key()] = true
		if x.Attr.Type == machine.TypeDir {
			dirs = append(dirs, x.Attr.Ino)
		}
	}
	for i := range first.List {
		add(&first.List[i])
	}
	late := map[machine.Ino][]*machine.Removal{} // by directory
	for i := range t.trash {
		if x := &t.trash[i].Removal; !settled[x.Key()] {
			late[x.Dir] = append(late[x.Dir], x)
		}
	}
	for i := 0; i < len(dirs); i++ {
		for _, x := range late[dirs[i]] {
			add(x)
		}
		delete(late, dirs[i])
	}
	for i := range t.trash {
		t.trash[i].late = !settled[t.trash[i].Key()]
	}
	return t, nil
}
