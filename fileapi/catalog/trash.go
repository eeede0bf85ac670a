package catalog

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Removed is something that was removed and can be restored.
type Removed struct {
	machine.Removal
	Path string // that it had last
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

// upgradeRemovals switches a filesystem to the removals of cluster version 4, unless it has them, is a
// replica, or the cluster's version is too old.
func (c *Catalog) upgradeRemovals(ctx context.Context, f *Filesystem) error {
	upgraded, err := c.Rows(f).RemovalsUpgraded(ctx)
	if err != nil || upgraded {
		return err
	}
	err = c.Rows(f).UpgradeRemovals(ctx)
	if store.ReasonOf(err) == machine.ReasonReadOnly {
		return nil
	}
	return unlessTooEarly(err)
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
	t := &trashListing{paths: &paths{rows: rows, known: map[machine.Ino]string{machine.Root: "/"}, removed: map[machine.Ino]*machine.Removal{}}}
	for i := range all.List {
		x := &all.List[i]
		t.trash = append(t.trash, Removed{Removal: *x})
		if x.Attr.Type == machine.TypeDir {
			t.paths.removed[x.Attr.Ino] = x
		}
	}
	expired := max(time.Now().UnixMilli()-int64(all.Keep), 0)
	t.cutoff = max(all.Emptied, store.Time(expired))
	return t, nil
}

// paths finds where directories are, or were.
type paths struct {
	rows    *machine.Client
	known   map[machine.Ino]string
	removed map[machine.Ino]*machine.Removal
}

func (p *paths) fill(ctx context.Context, x *Removed) error {
	dir, err := p.of(ctx, x.Dir)
	if store.ReasonOf(err) == machine.ReasonStale { // a directory above it was freed
		dir = p.known[x.Dir]
	} else if err != nil {
		return err
	}
	x.Path = path.Join(dir, x.Name)
	return nil
}

func (p *paths) of(ctx context.Context, dir machine.Ino) (string, error) {
	if at, ok := p.known[dir]; ok {
		return at, nil
	}
	p.known[dir] = fmt.Sprintf("/(%v)", dir) // for now; directories that move meanwhile can form a cycle
	up, name := machine.Ino(0), ""
	if r := p.removed[dir]; r != nil {
		up, name = r.Dir, r.Name
	} else {
		a, err := p.rows.Attr(ctx, dir)
		if err != nil {
			return "", err
		}
		up = a.Parent
		if name, err = p.nameIn(ctx, up, dir); err != nil {
			return "", err
		}
	}
	at, err := p.of(ctx, up)
	if err == nil {
		at = path.Join(at, name)
		p.known[dir] = at
	}
	return at, err
}

// nameIn looks through a directory for the name of another.
func (p *paths) nameIn(ctx context.Context, dir, n machine.Ino) (string, error) {
	for after := uint64(0); ; {
		l, err := p.rows.Entries(ctx, dir, after, machine.MaxPage, false)
		if err != nil {
			return "", err
		}
		for _, e := range l.List {
			if e.Ino == n {
				return e.Name, nil
			}
			after = e.Cookie
		}
		if l.End {
			return fmt.Sprintf("(%v)", n), nil // it was moved or removed just now
		}
	}
}
