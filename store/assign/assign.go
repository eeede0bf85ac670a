// Package assign records which resources the workers of one process have, and makes the calls of
// [store.Worker]. It is the part of [store.Jobs] that all implementations share. They decide who owns
// a resource, and find the changes.
package assign

import (
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// Owns reports whether this process does a job for a resource. ns is the namespace that the job
// watches, or 0.
type Owns func(job *store.JobSpec, resource store.Name, ns store.NS) bool

// Table has the workers of a process. The zero value is empty. It is not safe for concurrent use.
type Table struct {
	workers []*worker
}

type worker struct {
	store.Worker
	job    store.JobSpec
	byName map[string]assignment
	byNS   map[store.NS][]uint64 // the IDs of the resources that watch a namespace
	table  store.NS              // of [store.JobSpec.Table], if it exists
}

type assignment struct {
	id, gen uint64
	ns      store.NS
}

// Add adds a worker. It has no resources until [Table.Rescan].
func (t *Table) Add(job store.JobSpec, w store.Worker) {
	if job.Namespace == nil {
		job.Namespace = store.Name.NS
	}
	t.workers = append(t.workers, &worker{Worker: w, job: job, byName: map[string]assignment{}, byNS: map[store.NS][]uint64{}})
}

// Remove revokes the resources of a worker and removes it.
func (t *Table) Remove(w store.Worker) {
	i := slices.IndexFunc(t.workers, func(have *worker) bool { return have.Worker == w })
	if i < 0 {
		return
	}
	t.workers[i].revokeExcept(nil)
	t.workers = slices.Delete(t.workers, i, i+1)
}

// Jobs returns the job of each worker. One without resources does not watch its table, because
// the writes of all tables would be reported.
func (t *Table) Jobs() (jobs []store.JobSpec) {
	for _, w := range t.workers {
		job := w.job
		if job.Table != "" && len(w.byName) == 0 {
			job.Watches = 0
		}
		jobs = append(jobs, job)
	}
	return jobs
}

// Rescan decides all assignments again. each visits the registry's entries of a kind.
func (t *Table) Rescan(each func(store.NameKind, func(store.Name)), owns Owns) {
	for _, w := range t.workers {
		if w.job.Table != "" {
			w.findTable(each)
		}
		if w.job.Of == 0 {
			w.set(store.Name{}, owns)
			continue
		}
		exists := map[string]bool{}
		each(w.job.Of, func(n store.Name) {
			exists[n.Name] = true
			w.set(n, owns)
		})
		w.revokeExcept(exists)
	}
}

// RevokeAll revokes every assignment.
func (t *Table) RevokeAll() {
	for _, w := range t.workers {
		w.revokeExcept(nil)
	}
}

// EntryChanged takes the new state of an entry of the registry. Its ID is zero if it was deleted.
func (t *Table) EntryChanged(kind store.NameKind, name string, n store.Name, owns Owns) {
	for _, w := range t.workers {
		if w.job.DependsOn != nil && w.job.DependsOn(kind, name) {
			w.changedAll()
		}
		if kind == store.NameTable && name == w.job.Table {
			w.setTable(n.NS())
		}
		switch {
		case w.job.Of != kind:
		case n.ID == 0:
			w.revoke(name)
		default:
			w.set(n, owns)
		}
	}
}

// RowsChanged reports a write to some columns of a namespace.
func (t *Table) RowsChanged(ns store.NS, cols store.Cols) {
	for _, w := range t.workers {
		if w.job.Service == ns.Kind() && w.job.Watches&cols != 0 {
			w.changed(ns)
		}
	}
}

// ChangesMissed reports a change of every watched namespace that is affected.
func (t *Table) ChangesMissed(affected func(store.NS) bool) {
	for _, w := range t.workers {
		for ns := range w.byNS {
			if affected(ns) {
				w.changed(ns)
			}
		}
		if w.table != 0 && affected(w.table) {
			w.changedAll()
		}
	}
}

// Watches reports whether any worker needs the changes of a namespace.
func (t *Table) Watches(ns store.NS) bool {
	return slices.ContainsFunc(t.workers, func(w *worker) bool { return len(w.byNS[ns]) > 0 })
}

// SharedTables returns the namespace of each [store.JobSpec.Table] whose worker has resources.
func (t *Table) SharedTables() (tables []store.NS) {
	for _, w := range t.workers {
		if w.table != 0 && len(w.byName) > 0 {
			tables = append(tables, w.table)
		}
	}
	return tables
}

// List returns the status of all workers.
func (t *Table) List() (list store.JobList) {
	for _, w := range t.workers {
		list.Jobs = append(list.Jobs, w.Status()...)
	}
	for _, j := range list.Jobs {
		list.Counts[j.State]++
	}
	list.Sort()
	return list
}

// EachFailing visits the resources of [store.Worker.Failing], with the namespace that their job watches.
func (t *Table) EachFailing(visit func(job string, resource store.Name, ns store.NS)) {
	for _, w := range t.workers {
		for _, n := range w.Failing() {
			visit(w.job.Name, n, w.job.Namespace(n))
		}
	}
}

func (w *worker) changed(ns store.NS) {
	for _, id := range w.byNS[ns] {
		w.Changed(id)
	}
	if w.table != 0 && ns == w.table {
		w.changedAll()
	}
}

func (w *worker) changedAll() {
	for _, a := range w.byName {
		w.Changed(a.id)
	}
}

func (w *worker) findTable(each func(store.NameKind, func(store.Name))) {
	var found store.NS
	each(store.NameTable, func(n store.Name) {
		if n.Name == w.job.Table {
			found = n.NS()
		}
	})
	w.setTable(found)
}

// setTable counts a new table as changed, because its first writes may be reported before its entry.
func (w *worker) setTable(ns store.NS) {
	if ns != w.table {
		w.table = ns
		w.changedAll()
	}
}

func (w *worker) set(n store.Name, owns Owns) {
	next := assignment{id: n.ID, gen: n.Gen, ns: w.job.Namespace(n)}
	if !owns(&w.job, n, next.ns) {
		w.revoke(n.Name)
		return
	}
	last, had := w.byName[n.Name]
	if had && last == next {
		return
	}
	if !had || last.id != next.id || last.ns != next.ns {
		w.revoke(n.Name)
		if w.job.Watches != 0 && next.ns != 0 {
			w.byNS[next.ns] = append(w.byNS[next.ns], n.ID)
		}
	}
	w.byName[n.Name] = next
	w.Assign(n)
}

func (w *worker) revoke(name string) {
	a, had := w.byName[name]
	if !had {
		return
	}
	delete(w.byName, name)
	w.byNS[a.ns] = slices.DeleteFunc(w.byNS[a.ns], func(id uint64) bool { return id == a.id })
	if len(w.byNS[a.ns]) == 0 {
		delete(w.byNS, a.ns)
	}
	w.Revoke(a.id)
}

func (w *worker) revokeExcept(keep map[string]bool) {
	for name := range w.byName {
		if !keep[name] {
			w.revoke(name)
		}
	}
}
