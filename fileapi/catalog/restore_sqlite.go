package catalog

import (
	"sort"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
)

// This file decides whether SQLite deleted a recovery file or somebody else did. It relies on these facts:
//
//   - SQLite holds a write lock on the database while it deletes one, unless it uses no locks.
//   - It writes the database last before it commits a journal or deletes a WAL that it has copied.
//   - A WAL with an index is always used under locks. Only such a WAL can be copied in part.
//   - Applying a WAL twice is harmless, unless the database was written in between.

// verdict says what becomes of a recovery file whose database is restored.
type verdict int

const (
	spent   verdict = iota // it stays in the trash
	live                   // it comes back
	unclear                // it stays in the trash and is listed
)

func liveIf(proven bool) verdict {
	if proven {
		return live
	}
	return unclear
}

// clockLead is how far the timestamps of a mount can be ahead of group time.
const clockLead = 100 * time.Millisecond

// recoveryFile returns the last recovery file that a deleted database had, and its verdict.
func (p *restorePlan) recoveryFile(database *Removed, suffix string) (*Removed, verdict) {
	before, after := p.around(database, database.Name+suffix)
	if after != nil && (existedWith(&after.Attr, database) || byRemover(after, database) && samePass(after, database)) {
		return after, p.deletedAfter(after, database)
	}
	if before == nil {
		return nil, spent
	}
	return before, p.deletedBefore(before, database)
}

// around returns the deletions of a name just before and just after another in the same directory, or nil.
func (p *restorePlan) around(x *Removed, name string) (before, after *Removed) {
	for _, other := range p.byName[place{x.Dir, name}] {
		if compareInDirectory(other, x) > 0 {
			return before, other
		}
		if other != x {
			before = other
		}
	}
	return before, nil
}

// deletedAfter judges a recovery file that was still there when its database was deleted.
func (p *restorePlan) deletedAfter(r, database *Removed) verdict {
	journal := strings.HasSuffix(r.Name, sqlitefile.Journal)
	undisturbed := !database.Replaced && p.onlyDeletions(database, r)
	switch {
	case empty(r):
		return live
	case database.Link && database.Attr.Mtime > r.Attr.Ctime: // it was written under another name
		return unclear
	case byRemover(r, database) && together(database, r):
		return live
	case r.Attr.Mtime >= deletedAt(database) && !undisturbed: // perhaps for another database of that name
		return unclear
	case !journal, database.Attr.Mtime < r.Attr.Mtime:
		return live
	case r.Creates && !sameProcess(r, database) && undisturbed && justWritten(&database.Attr, r):
		return spent
	}
	return liveIf(!writtenAfter(&database.Attr, database))
}

// deletedBefore judges a recovery file that was deleted before its database.
func (p *restorePlan) deletedBefore(r, database *Removed) verdict {
	near := together(r, database)
	_, next := p.around(r, database.Name)
	previous, _ := p.around(database, database.Name)
	switch {
	case next != nil && next != database, database.Attr.Btime > r.Attr.Ctime: // it is of an earlier database
		return spent
	case empty(r):
		if byRemover(r, database) && near || !r.Locked && !r.Creates && near && (p.selected[r] || !identified(r)) {
			return live
		}
		return spent
	}
	v := p.walBefore(r, database)
	if strings.HasSuffix(r.Name, sqlitefile.Journal) {
		v = p.journalBefore(r, database)
	}
	switch {
	case v == spent:
		return spent
	case database.Attr.Mtime > r.Attr.Ctime: // the database went on without it
		if near {
			return unclear
		}
		return spent
	case v == unclear, previous != nil && existedWith(&r.Attr, previous):
		return unclear
	}
	sameDatabase := byRemover(r, database) && near || p.onlyDeletions(r, database)
	return liveIf(sameDatabase && (near || p.selected[r]))
}

func (p *restorePlan) walBefore(r, database *Removed) verdict {
	near := together(r, database)
	switch {
	case byRemover(r, database) && near:
		return live
	case r.Locked && (database.Attr.Mtime >= r.Attr.Mtime || p.indexOf(r) != nil && p.indexOf(r).Locked):
		return spent
	case database.Attr.Mtime < r.Attr.Mtime, recorded(r) && (p.indexOf(r) != nil || !justWritten(&database.Attr, r)):
		return live
	case near && !identified(r):
		return unclear
	}
	return spent
}

// indexOf returns the deleted index that was beside a WAL, or nil.
func (p *restorePlan) indexOf(wal *Removed) *Removed {
	before, after := p.around(wal, sqlitefile.Database(wal.Name)+sqlitefile.Index)
	switch {
	case after != nil && existedWith(&after.Attr, wal):
		return after
	case before != nil && existedWith(&wal.Attr, before):
		return before
	}
	return nil
}

func (p *restorePlan) journalBefore(r, database *Removed) verdict {
	near := together(r, database)
	mayBeCommit := justWritten(&database.Attr, r)
	if !recorded(r) { // without knowledge of locks, a slow commit looks like a crash
		mayBeCommit = database.Attr.Mtime >= r.Attr.Mtime
	}
	_, wal := p.around(r, database.Name+sqlitefile.WAL)
	switch {
	case r.Creates && (r.Locked || mayBeCommit), r.Locked && wal != nil: // the second changed to WAL mode
		return spent
	case byRemover(r, database) && near, !r.Locked && (!mayBeCommit || notCommitted(r)):
		return live
	case r.Locked && (!near || r.Session == database.Session && r.Step < database.Listed):
		return spent
	case near, recorded(r):
		return unclear
	}
	return spent
}

// notCommitted rules out that a journal was deleted without a lock by a SQLite that uses none: the deletion
// came through S3, or from a process that did not create it. Earlier locks prove nothing, since each
// connection chooses for itself.
func notCommitted(r *Removed) bool {
	return recorded(r) && r.Session == 0 || identified(r) && !r.Creates
}

// byRemover reports whether a recovery file was deleted by the process that deleted its database, and not by
// SQLite in that process. Where the process or a lock leaves that open, it must have gone after a listing
// since which the database was idle.
func byRemover(r, database *Removed) bool {
	switch {
	case r.Process == 0, r.Creates, !sameProcess(r, database), r.Listed != database.Listed:
		return false
	case !identified(r) && r.Locked:
		return false
	case identified(r) && !r.Locked:
		return true
	}
	listed := r.When().Std().Add(-time.Duration(r.Step-r.Listed) * time.Microsecond)
	return r.Listed != 0 && database.Attr.Mtime <= listed.UnixNano()
}

// finished reports whether SQLite was done with a recovery file whose database is not restored.
func finished(r *Removed, database *machine.Attr) bool {
	journal := strings.HasSuffix(r.Name, sqlitefile.Journal)
	switch {
	case empty(r), journal && (r.Locked || r.Creates):
		return true
	case r.Locked:
		return database.Mtime >= r.Attr.Mtime
	}
	return !recorded(r) && database.Links > 0 && justWritten(database, r)
}

// onlyDeletions reports whether a directory is not known to have got a name between two deletions in it.
func (p *restorePlan) onlyDeletions(from, to *Removed) bool {
	all := p.byDir[from.Dir]
	changed := from.Attr.Ctime
	for _, x := range all[sort.Search(len(all), func(i int) bool { return compareInDirectory(all[i], from) >= 0 }):] {
		if x.DirMtime > changed || x.Replaced && x != to {
			return false
		}
		if x == to {
			break
		}
		changed = deletedAt(x)
	}
	return true
}

// deletedAt returns the timestamp of a deletion. That is the inode's ctime, unless the inode was changed later.
func deletedAt(x *Removed) int64 {
	if x.Link || writtenAfter(&x.Attr, x) {
		return x.When().Std().UnixNano()
	}
	return min(x.Attr.Ctime, latest(x))
}

// latest bounds the timestamps of all that happened before a deletion.
func latest(x *Removed) int64 { return x.Removed.Std().Add(clockLead).UnixNano() }

// existedWith reports whether an inode was created before a deletion.
func existedWith(a *machine.Attr, x *Removed) bool { return a.Btime <= min(x.Attr.Ctime, latest(x)) }

func writtenAfter(a *machine.Attr, x *Removed) bool { return a.Mtime > x.When().Std().UnixNano() }

// justWritten reports whether a database was written after its recovery file, and shortly before that was deleted.
func justWritten(database *machine.Attr, r *Removed) bool {
	return database.Mtime >= r.Attr.Mtime && time.Duration(r.Attr.Ctime-database.Mtime) <= unknownPause
}

// empty reports whether a recovery file holds no pages.
func empty(r *Removed) bool { return r.Attr.Size == 0 || strings.HasSuffix(r.Name, sqlitefile.Index) }

// together reports whether two deletions, in their order, can be of one removal.
func together(a, b *Removed) bool {
	return pause(a, b) <= unknownPause || identified(a) && samePass(a, b)
}

// samePass reports whether one process has deleted two names of a directory after the same listing.
func samePass(a, b *Removed) bool { return sameProcess(a, b) && a.Listed != 0 && a.Listed == b.Listed }
