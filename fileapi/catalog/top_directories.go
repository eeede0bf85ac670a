package catalog

import (
	"context"
	"path"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// EachTopDirectory visits the directories of the first level, and then those of the second: the two
// levels between which a filesystem splits. After an error, some are missing.
func (c *Catalog) EachTopDirectory(ctx context.Context, f *Filesystem, visit func(path string, dir, parent machine.Ino)) error {
	rows := c.Rows(f)
	first, err := directoriesIn(ctx, rows, machine.Root)
	for _, top := range first {
		visit("/"+top.Name, top.Ino, machine.Root)
	}
	for _, top := range first {
		second, failure := directoriesIn(ctx, rows, top.Ino)
		for _, e := range second {
			visit(path.Join("/", top.Name, e.Name), e.Ino, top.Ino)
		}
		if failure != nil && store.ReasonOf(failure) != machine.ReasonStale { // stale: it was just removed
			err = failure
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return err
}

// directoriesIn returns the subdirectories that it has found, also with an error.
func directoriesIn(ctx context.Context, rows *machine.Client, dir machine.Ino) (found []machine.Entry, err error) {
	a, err := rows.Attr(ctx, dir)
	if err != nil {
		return nil, err
	}
	// The link count tells how many there are, so a directory of only files is not listed.
	for after, examined := uint64(0), 0; len(found)+2 < int(a.Links); {
		if examined >= maxEntriesExamined {
			return found, store.Errorf(store.KindTooLarge, "list directories", "%v has more than %d entries", dir, examined)
		}
		page, err := rows.Entries(ctx, dir, after, machine.MaxPage, false)
		if err != nil {
			return found, err
		}
		for _, e := range page.List {
			after = e.Cookie
			if e.Type == machine.TypeDir {
				found = append(found, e)
			}
		}
		if page.End {
			break
		}
		examined += len(page.List)
	}
	return found, nil
}
