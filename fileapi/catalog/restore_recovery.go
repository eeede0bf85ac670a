package catalog

import (
	"cmp"
	"context"
	"path"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
)

// SQLite's recovery files are exempt from the rules that select deletions, since either mistake loses
// transactions. One comes back only with its database, and only if it was there with that state of it.

// indexFiles fills p.byName from the trash.
func (p *restorePlan) indexFiles() {
	p.byName = map[place][]*Removed{}
	for i := range p.trash {
		x := &p.trash[i]
		if x.Attr.Type == machine.TypeFile {
			at := place{x.Dir, x.Name}
			p.byName[at] = append(p.byName[at], x)
		}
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

// withholdRecoveryFile reports whether a deleted file is a recovery file, and so is not restored by itself.
// If its database is not restored either, it is listed unless SQLite was done with it.
func (p *restorePlan) withholdRecoveryFile(ctx context.Context, x *Removed) (bool, error) {
	database, err := p.databaseOf(ctx, x)
	if err != nil || database == nil {
		return false, err
	}
	judged := p.databases[sqlitefile.Database(x.Path)] != nil
	done := spent(x, database) && (database.Links > 0 || x.Creates)
	if x.Path == p.Path || !judged && !done {
		p.doubtful = append(p.doubtful, doubt{x, reasonRecovery})
	}
	return true, nil
}

// spent reports whether a recovery file holds nothing that its database needs, or shows that SQLite deleted it.
// SQLite writes the database just before it deletes a journal or a WAL.
func spent(x *Removed, database *machine.Attr) bool {
	switch suffix := x.Name[len(sqlitefile.Database(x.Name)):]; {
	case x.Attr.Size == 0, suffix == sqlitefile.Index, suffix == sqlitefile.Journal && x.Creates:
		return true
	}
	return database.Mtime >= x.Attr.Mtime && time.Duration(x.Attr.Ctime-database.Mtime) <= unknownPause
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
		r, sure := p.recoveryFile(x, suffix)
		if r == nil {
			continue
		}
		r.Path = x.Path + suffix
		if !sure {
			p.doubtful = append(p.doubtful, doubt{r, reasonRecovery})
			continue
		}
		if p.selected[r] {
			p.Left--
		}
		if err := p.add(ctx, &step{path: s.path + suffix, from: &r.Removal, database: s.path}); err != nil {
			return err
		}
	}
	return nil
}

// hasForeignRecoveryFile reports whether a deleted file's destination is free, but has a journal or a WAL
// beside it that was not there when the file was deleted.
func (p *restorePlan) hasForeignRecoveryFile(ctx context.Context, x *Removed, to string) (bool, error) {
	for _, suffix := range []string{sqlitefile.Journal, sqlitefile.WAL} {
		if len(path.Base(to)+suffix) > machine.MaxName {
			continue
		}
		r, err := p.lookup(ctx, to+suffix)
		if err != nil {
			return false, err
		}
		if r != nil && r.Type == machine.TypeFile && r.Size > 0 && (to != x.Path || r.Btime > x.Attr.Ctime) {
			taken, err := p.lookup(ctx, to)
			return taken == nil, err
		}
	}
	return false, nil
}

// recoveryFile returns the recovery file that a database had when it was deleted, or nil. If sure is false,
// the evidence does not show whether SQLite or the removal has deleted it.
func (p *restorePlan) recoveryFile(database *Removed, suffix string) (r *Removed, sure bool) {
	versions := p.byName[place{database.Dir, database.Name + suffix}]
	after := slices.IndexFunc(versions, func(x *Removed) bool { return compareInDirectory(x, database) > 0 })
	if after < 0 {
		after = len(versions)
	} else if outlived(versions[after], database) {
		r = versions[after]
		committed := suffix == sqlitefile.Journal && r.Creates && !sameProcess(r, database)
		if committed {
			return nil, false
		}
		return r, true
	}
	if after == 0 {
		return nil, false
	}
	r = versions[after-1]
	together := pause(r, database) <= unknownPause || samePass(r, database)
	byRemover := together && sameProcess(r, database) && !r.Creates
	// A WAL only repeats what the database has, unless that was written later. A journal undoes it.
	harmless := r.Attr.Size == 0 || suffix == sqlitefile.Index || suffix == sqlitefile.WAL && database.Attr.Mtime <= r.Attr.Ctime
	switch {
	case !byRemover && spent(r, &database.Attr), !together && !p.selected[r]:
		return nil, false
	default:
		return r, together && harmless
	}
}

// outlived reports whether a file that was deleted after a database existed together with it. That is the
// usual order, since `rm` goes by age or by name.
func outlived(r, database *Removed) bool {
	return r.Attr.Btime <= database.Attr.Ctime || samePass(r, database) && !r.Creates
}

// samePass reports whether one process has deleted two names of a directory after the same listing.
func samePass(a, b *Removed) bool { return sameProcess(a, b) && a.Listed != 0 && a.Listed == b.Listed }
