package catalog

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// paths finds where directories are, or were.
type paths struct {
	rows    *machine.Client
	cutoff  store.Time // of the trash
	known   map[machine.Ino]string
	parents map[machine.Ino]machine.Ino // as in the known paths; a removed directory's inode names the root
	removed map[machine.Ino]*machine.Removal
}

func newPaths(rows *machine.Client, cutoff store.Time) *paths {
	return &paths{
		rows: rows, cutoff: cutoff, known: map[machine.Ino]string{machine.Root: "/"},
		parents: map[machine.Ino]machine.Ino{}, removed: map[machine.Ino]*machine.Removal{},
	}
}

// addRemoved notes the directories of a listing of the trash.
func (p *paths) addRemoved(list []machine.Removal) {
	for i := range list {
		if list[i].Attr.Type == machine.TypeDir {
			p.removed[list[i].Attr.Ino] = &list[i]
		}
	}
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
	up, name, err := p.lastPlace(ctx, dir)
	if err != nil {
		return "", err
	}
	p.parents[dir] = up
	at, err := p.of(ctx, up)
	if err == nil {
		at = path.Join(at, name)
		p.known[dir] = at
	}
	return at, err
}

// parentOf returns the directory above one in its path.
func (p *paths) parentOf(ctx context.Context, dir machine.Ino) (machine.Ino, error) {
	if _, err := p.of(ctx, dir); err != nil && store.ReasonOf(err) != machine.ReasonStale {
		return 0, err
	}
	return cmp.Or(p.parents[dir], machine.Root), nil
}

// lastPlace returns a directory's parent and name. The directory may be moved or removed meanwhile.
func (p *paths) lastPlace(ctx context.Context, dir machine.Ino) (up machine.Ino, name string, err error) {
	const tries = 4
	for try := 0; try < tries && p.removed[dir] == nil; try++ {
		a, err := p.rows.Attr(ctx, dir)
		if err != nil {
			return 0, "", err
		}
		up = a.Parent
		if a.Links == 0 && a.Ctime < p.cutoff.Std().UnixNano() { // it has expired, as many may have
			break
		}
		if a.Links == 0 {
			if err := p.findRemoval(ctx, a); err != nil {
				return 0, "", err
			}
			break
		}
		name, err = p.nameIn(ctx, up, dir)
		if name != "" || err != nil {
			return up, name, err
		}
	}
	if r := p.removed[dir]; r != nil {
		return r.Dir, r.Name, nil
	}
	return up, fmt.Sprintf("(%v)", dir), nil
}

// findRemoval notes a directory that was removed after the listing. An `rm -r` can remove thousands
// of those, so it reads the older trash only if the directory's clock was far ahead.
func (p *paths) findRemoval(ctx context.Context, dir *machine.Attr) error {
	for _, since := range []store.Time{store.TimeOf(time.Unix(0, dir.Ctime).Add(-clockLead)), 0} {
		list, err := p.rows.TrashBeside(ctx, dir.Ino, since)
		p.addRemoved(list)
		if err != nil || p.removed[dir.Ino] != nil {
			return err
		}
	}
	return nil
}

// nameIn looks through a directory for the name of another. It returns "" if that is not there.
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
			return "", nil
		}
	}
}
