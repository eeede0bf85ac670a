package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// The bounds of [Catalog.Subdirectories].
const (
	maxEntriesExamined = 10_000
	maxSubdirectories  = 500
)

// Subdirectory is a directory with the space of its tree.
type Subdirectory struct {
	Name string
	machine.Space
}

// Subdirectories returns the directories in the one at a path, largest first. truncated says that
// it has stopped at one of its bounds.
func (c *Catalog) Subdirectories(ctx context.Context, f *Filesystem, path string) (found []Subdirectory, truncated bool, err error) {
	rows := c.Rows(f)
	parent, err := locate(ctx, rows, path)
	if err != nil {
		return nil, false, err
	}
	for after, examined, more := uint64(0), 0, true; more && !truncated; {
		page, err := rows.Entries(ctx, parent.Ino, after, machine.MaxPage, false)
		if err != nil {
			return nil, false, err
		}
		for _, e := range page.List {
			truncated = examined == maxEntriesExamined || len(found) == maxSubdirectories
			if truncated {
				break
			}
			after, examined = e.Cookie, examined+1
			if e.Type != machine.TypeDir {
				continue
			}
			space, err := rows.Space(ctx, e.Ino)
			if store.Is(err, store.KindNotFound) { // it was just removed
				continue
			} else if err != nil {
				return nil, false, err
			}
			space.Used.Inodes++
			found = append(found, Subdirectory{e.Name, *space})
		}
		more = !page.End
	}
	slices.SortStableFunc(found, func(a, b Subdirectory) int { return cmp.Compare(b.Used.Bytes, a.Used.Bytes) })
	return found, truncated, nil
}
