package catalog

import (
	"cmp"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A filesystem sees no `rm -r`, only one removal after the other. This file decides which of them belong to
// the removal of a directory; docs/files/snapshots.md has the rules in words.

const (
	// processPause is the longest pause within the removal by one process, unless the process is known to
	// have begun by listing the directory. It outlasts a failover.
	processPause = time.Minute
	// unknownPause is the longest pause between the processes of one removal, and within a removal
	// whose process is unknown.
	unknownPause = 10 * time.Second
)

// run is a series of deletions by one process, the last one first.
type run []*Removed

func (r run) first() *Removed { return r[len(r)-1] }
func (r run) last() *Removed  { return r[0] }

// routine reports whether the process was only cleaning up its own temporary files.
func (r run) routine() bool {
	return !slices.ContainsFunc(r, func(x *Removed) bool { return !x.Creates })
}

// bulk reports whether the run is more than the deletion of a single name.
func (r run) bulk() bool { return len(r) > 1 && !r.routine() }

func (r run) hasFiles() bool {
	return slices.ContainsFunc(r, func(x *Removed) bool { return x.Attr.Type != machine.TypeDir })
}

// compareRemovals orders two deletions: exactly if one mount has numbered both, else by the clocks.
func compareRemovals(a, b *Removed) int {
	if a.Session == b.Session && a.Step != 0 && b.Step != 0 {
		return cmp.Compare(a.Step, b.Step)
	}
	return cmp.Compare(a.When(), b.When())
}

func pause(from, to *Removed) time.Duration { return to.When().Std().Sub(from.When().Std()) }

// bornAfter reports whether an inode did not exist at a time.
func bornAfter(x *Removed, at store.Time) bool {
	return time.Duration(x.Attr.Btime).Milliseconds() > int64(at)
}

// removalOf returns the deletions that a restore of top undoes, and when the first of them was. tree has
// top and all that was ever deleted below it, the oldest first.
func removalOf(top *Removed, tree []*Removed) (undone []*Removed, began store.Time) {
	runs := runsOf(top, tree)
	own := slices.IndexFunc(runs, func(r run) bool { return slices.Contains(r, top) })
	first := top
	member := map[*Removed]bool{}
	join := func(r run) {
		for _, x := range r {
			member[x] = true
		}
		if compareRemovals(r.first(), first) < 0 {
			first = r.first()
		}
	}
	join(runs[own])
	// If the last process found no file, others have emptied the directory, as in `rm dir/*; rmdir dir`.
	emptiedByOthers := !runs[own].hasFiles()
	sawBulk := false
	for _, r := range slices.Delete(runs, own, own+1) {
		switch {
		case compareRemovals(r.last(), first) > 0: // it ran at the same time
			if r.bulk() {
				join(r)
			}
		case emptiedByOthers && pause(r.last(), first) <= unknownPause && !r.routine() && (r.bulk() || !sawBulk):
			join(r)
			sawBulk = sawBulk || r.bulk() && r.hasFiles()
		default:
			emptiedByOthers = false
		}
	}
	began = first.When()
	for _, x := range tree {
		if member[x] || compareRemovals(x, first) > 0 && !bornAfter(x, began) {
			undone = append(undone, x)
		}
	}
	return undone, began
}

// runsOf divides deletions into runs, the one that ended last first.
func runsOf(top *Removed, tree []*Removed) []run {
	type process struct {
		session machine.SessionID
		id      uint32
	}
	var order []process
	deleted := map[process][]*Removed{}
	for _, x := range tree {
		if x.Replaced && x != top {
			continue
		}
		p := process{x.Session, x.Process}
		if deleted[p] == nil {
			order = append(order, p)
		}
		deleted[p] = append(deleted[p], x)
	}
	var runs []run
	for _, p := range order {
		all := deleted[p]
		slices.SortStableFunc(all, compareRemovals)
		slices.Reverse(all)
		runs = append(runs, splitRuns(all, top.Attr.Ino)...)
	}
	slices.SortStableFunc(runs, func(a, b run) int { return compareRemovals(b.last(), a.last()) })
	return runs
}

// splitRuns divides the deletions of one process, the last one first.
func splitRuns(all []*Removed, top machine.Ino) (runs []run) {
	longest := processPause
	if all[0].Process == 0 {
		longest = unknownPause
	}
	listed := uint64(0) // when the process began the pass over top that emptied it
	if i := slices.IndexFunc(all, func(x *Removed) bool { return x.Dir == top }); i >= 0 {
		listed = all[i].Listed
	}
	type place struct {
		dir  machine.Ino
		name string
	}
	seen := map[place]*Removed{}
	start := 0
	for i, x := range all {
		next := all[max(i-1, 0)]
		ends := pause(x, next) > longest
		if listed != 0 && next.Step > listed {
			ends = x.Step < listed
		}
		at := place{x.Dir, x.Name}
		if again := seen[at]; again != nil && compareRemovals(x, again) < 0 { // one removal takes each name once
			ends = true
		}
		if ends {
			runs = append(runs, all[start:i])
			start = i
			seen = map[place]*Removed{}
		}
		seen[at] = x
	}
	return append(runs, all[start:])
}

// versionAt picks one of the deletions of a path, which are in the order of the trash: the version
// that existed at a time, or else the newest.
func versionAt(versions []*Removed, at store.Time) *Removed {
	slices.SortStableFunc(versions, compareRemovals)
	for _, x := range versions {
		if !bornAfter(x, at) {
			return x
		}
	}
	return versions[len(versions)-1]
}
