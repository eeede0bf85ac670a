package catalog

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
	"github.com/cairn-storage/cairn/store"
)

// SQLite's recovery files are exempt from the rules that select deletions, since either mistake loses
// transactions. One comes back only with its database, and only if it was there with that state of it.

// indexFiles fills p.byName and p.byDir from the trash.
func (p *restorePlan) indexFiles() {
	p.byName = map[place][]*Removed{}
	p.byDir = map[machine.Ino][]*Removed{}
	for i := range p.trash {
		x := &p.trash[i]
		p.byDir[x.Dir] = append(p.byDir[x.Dir], x)
		if x.Attr.Type == machine.TypeFile {
			at := place{x.Dir, x.Name}
			p.byName[at] = append(p.byName[at], x)
		}
	}
	for _, all := range p.byDir {
		slices.SortStableFunc(all, compareInDirectory)
	}
	for _, versions := range p.byName {
		slices.SortStableFunc(versions, compareInDirectory)
	}
}

// compareInDirectory orders two deletions in one directory without trusting the clocks of different hosts.
func compareInDirectory(a, b *Removed) int {
	if a.Session != b.Session {
		return cmp.Or(cmp.Compare(a.Removed, b.Removed), cmp.Compare(a.DirMtime, b.DirMtime))
	}
	return cmp.Or(compareRemovals(a, b), cmp.Compare(a.DirMtime, b.DirMtime))
}

// databaseOf returns the database that a deleted file would be a recovery file of, or nil. That is a file
// at the destination, or else one that exists or was deleted at the source.
func (p *restorePlan) databaseOf(ctx context.Context, x *Removed) (*machine.Attr, error) {
	if x.Attr.Type != machine.TypeFile {
		return nil, nil
	}
	beside := []string{p.destination(x), x.Path}
	deleted := p.byName[place{x.Dir, sqlitefile.Database(x.Name)}]
	if x.Path == p.Path && p.To != p.Path { // the user fetches it to a name of their choice
		beside = beside[:1]
		deleted = nil
	}
	for _, at := range beside {
		database := sqlitefile.Database(at)
		if database == "" {
			continue
		}
		a, err := p.find(ctx, database)
		if err != nil || a != nil && a.Type == machine.TypeFile {
			return a, err
		}
	}
	if len(deleted) > 0 {
		return &deleted[len(deleted)-1].Attr, nil
	}
	return p.databases[sqlitefile.Database(x.Path)], nil
}

// withholdRecoveryFile reports whether the deletions of a path are of a recovery file, which is not restored by
// itself. If its database is not restored either, it is listed unless SQLite was done with each version.
func (p *restorePlan) withholdRecoveryFile(ctx context.Context, versions []*Removed) (bool, error) {
	x := versions[len(versions)-1]
	database, err := p.databaseOf(ctx, x)
	if err != nil {
		return false, err
	}
	if database == nil && (!x.Locked || x.Path == p.Path) {
		return false, nil
	}
	database = cmp.Or(database, &machine.Attr{}) // it was renamed
	judged := p.databases[sqlitefile.Database(x.Path)] != nil
	needed := slices.ContainsFunc(versions, func(r *Removed) bool { return !finished(r, database) })
	if x.Path == p.Path || !judged && needed {
		p.doubtful = append(p.doubtful, doubt{x, reasonRecovery})
	}
	return true, nil
}

// addWithRecoveryFiles plans the step for a deletion, and those for its recovery files.
func (p *restorePlan) addWithRecoveryFiles(ctx context.Context, x *Removed) error {
	s := &step{path: p.destination(x), from: &x.Removal}
	if x.Attr.Type != machine.TypeFile {
		return p.add(ctx, s)
	}
	if err := p.addDirectoryOf(ctx, s); err != nil {
		return err
	}
	foreign, err := p.hasForeignRecoveryFile(ctx, x, s.path)
	if err != nil {
		return err
	}
	if foreign {
		p.skip(s, reasonForeign)
	} else if err := p.add(ctx, s); err != nil {
		return err
	}
	if !p.planned[s.path] {
		return nil
	}
	p.databases[x.Path] = &x.Attr
	for _, suffix := range sqlitefile.Suffixes {
		if err := p.addRecoveryFile(ctx, x, s.path, suffix); err != nil {
			return err
		}
	}
	return nil
}

// addRecoveryFile plans or lists a recovery file of a database that is restored to a path.
func (p *restorePlan) addRecoveryFile(ctx context.Context, database *Removed, to, suffix string) error {
	left, err := p.leftBehind(ctx, database, to, suffix)
	if err != nil {
		return err
	}
	if left != nil {
		p.Skipped = append(p.Skipped, RestoredName{Path: to + suffix, Type: left.Type, Bytes: left.Mapped, Reason: reasonLeftBehind})
		return nil
	}
	r, v := p.recoveryFile(database, suffix)
	if v == spent {
		return nil
	}
	r.Path = database.Path + suffix
	if v == unclear {
		p.doubtful = append(p.doubtful, doubt{r, reasonRecovery})
		return nil
	}
	if p.selected[r] {
		p.Left--
	}
	return p.add(ctx, &step{path: to + suffix, from: &r.Removal, database: to})
}

// inPlace reports whether a destination is the very name that was deleted.
func (p *restorePlan) inPlace(x *Removed, to string) bool {
	return p.dirs[path.Dir(to)] == x.Dir && path.Base(to) == x.Name
}

// leftBehind returns the journal or WAL that a database had and that was never deleted, if the database is
// restored to another place. Otherwise it returns nil.
func (p *restorePlan) leftBehind(ctx context.Context, x *Removed, to, suffix string) (*machine.Attr, error) {
	if suffix == sqlitefile.Index || p.inPlace(x, to) || p.paths.removed[x.Dir] != nil || len(x.Name+suffix) > machine.MaxName {
		return nil, nil
	}
	r, err := p.rows.Lookup(ctx, &machine.Caller{}, x.Dir, x.Name+suffix)
	if store.Is(err, store.KindNotFound) || store.ReasonOf(err) == machine.ReasonStale {
		return nil, nil
	}
	if err != nil || r.Type != machine.TypeFile || r.Size == 0 || !existedWith(r, x) {
		return nil, err
	}
	return r, nil
}

// hasForeignRecoveryFile reports whether a deleted file's destination is free, but has a journal or a WAL
// beside it that may be of another database.
func (p *restorePlan) hasForeignRecoveryFile(ctx context.Context, x *Removed, to string) (bool, error) {
	for _, suffix := range []string{sqlitefile.Journal, sqlitefile.WAL} {
		if len(path.Base(to)+suffix) > machine.MaxName {
			continue
		}
		r, err := p.lookup(ctx, to+suffix)
		if err != nil {
			return false, err
		}
		if r == nil || r.Type != machine.TypeFile || r.Size == 0 {
			continue
		}
		own, err := p.owns(ctx, x, to, r)
		if err != nil {
			return false, err
		}
		if !own {
			taken, err := p.lookup(ctx, to)
			return taken == nil, err
		}
	}
	return false, nil
}

// owns reports whether a recovery file at a deleted database's destination is its own. A program that has both
// open goes on writing it, so a later change counts against it only if another file may have had either name.
func (p *restorePlan) owns(ctx context.Context, x *Removed, to string, r *machine.Attr) (bool, error) {
	if !p.inPlace(x, to) || !existedWith(r, x) {
		return false, nil
	}
	if r.Ctime <= deletedAt(x) {
		return true, nil
	}
	dir, err := p.rows.Attr(ctx, x.Dir)
	if err != nil {
		return false, err
	}
	last := p.byDir[x.Dir][len(p.byDir[x.Dir])-1]
	return !x.Replaced && p.onlyDeletions(x, last) && dir.Mtime <= deletedAt(last), nil
}
