package catalog

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/sqlitefile"
)

// checkLaterDeletions looks at what programs have deleted while the plan was made. It skips a database
// that has lost a recovery file, and lists the other names that a restore by time leaves in a removed directory.
func (p *restorePlan) checkLaterDeletions(ctx context.Context) error {
	listed := map[machine.TrashKey]*Removed{}
	for i := range p.trash {
		listed[p.trash[i].Key()] = &p.trash[i]
	}
	settled := func(x *machine.Removal) bool { return x != nil && listed[x.Key()] != nil && !listed[x.Key()].late }
	moved := map[place]*step{} // the steps that take a name away from a directory that may have lost more
	dirs := map[machine.Ino]bool{}
	for _, s := range p.steps {
		if s.from == nil {
			dirs[s.like] = true
		} else if !p.inPlace(&Removed{Removal: *s.from}, s.path) && !settled(p.paths.removed[s.from.Dir]) {
			moved[place{s.from.Dir, s.from.Name}] = s
			dirs[s.from.Dir] = true
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	now, err := listTrash(ctx, p.rows)
	if err != nil {
		return err
	}
	for i := range now.trash {
		x := &now.trash[i]
		if !dirs[x.Dir] || settled(&x.Removal) {
			continue
		}
		if err := p.paths.fill(ctx, x); err != nil {
			return err
		}
		database := moved[place{x.Dir, sqlitefile.Database(x.Name)}]
		switch {
		case listed[x.Key()] == nil && mayNeed(database, x):
			p.withhold(database, sqlitefile.Database(x.Path))
		case now.paths.removed[x.Dir] != nil && p.omits(x):
			p.doubtful = append(p.doubtful, doubt{x, reasonMeanwhile})
		}
	}
	return nil
}

// mayNeed reports whether a step, which may be nil, restores a database that had a recovery file with pages.
func mayNeed(database *step, r *Removed) bool {
	if database == nil || database.from.Attr.Type != machine.TypeFile || r.Attr.Type != machine.TypeFile {
		return false
	}
	return !empty(r) && existedWith(&r.Attr, &Removed{Removal: *database.from})
}

// withhold takes a database and its recovery files out of the plan.
func (p *restorePlan) withhold(database *step, source string) {
	p.Skipped = slices.DeleteFunc(p.Skipped, func(x RestoredName) bool {
		return x.Reason == reasonLeftBehind && sqlitefile.Database(x.Path) == database.path
	})
	p.steps = slices.DeleteFunc(p.steps, func(s *step) bool {
		switch database.path {
		case s.path:
			p.skip(s, reasonLostRecovery)
			p.Skipped[len(p.Skipped)-1].Source = source
		case s.database:
			p.skip(s, reasonDatabase)
		default:
			return false
		}
		return true
	})
}

// omits reports whether the plan lacks a name that a later restore with the same options would choose.
func (p *restorePlan) omits(x *Removed) bool {
	return p.sinceTime() && p.covers(x.Path) && !p.planned[p.destination(x)] && !x.IsScratch() && !temporary(x, p.Restored.At)
}
