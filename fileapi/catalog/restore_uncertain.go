package catalog

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const (
	// steadyPause is the longest pause that raises no doubt in a removal whose process is not identified.
	steadyPause = time.Second
	// maxUncertain is how many uncertain names are listed one by one.
	maxUncertain = 1000
)

// identified reports whether the process that deleted a name is known.
func identified(x *Removed) bool { return x.Process != 0 && x.Process != machine.HiddenProcess }

// recorded reports whether a deletion has its circumstances, which those before cluster version 4 lack.
func recorded(x *Removed) bool { return x.Circumstances != machine.Circumstances{} }

// certain returns the last deletions of the run that removed top, as far as they are sure to be one removal.
// Without a process that takes a listing of the directory: `rm dir/old; rm -r dir` looks just like `rm -r dir`.
// Deletions that are not recorded are judged by their pauses alone, so an upgrade fails no plain restore.
func (r run) certain(top *Removed) run {
	if identified(top) {
		return r
	}
	r = r[slices.Index(r, top):]
	listed := passOver(r, top.Attr.Ino)
	for i := 1; i < len(r); i++ {
		if recorded(r[i]) && listed == 0 || pause(r[i], r[i-1]) > steadyPause {
			return r[:i]
		}
	}
	return r
}

// uncertainOf returns those of the undone deletions that may have come before the removal, the oldest first.
func uncertainOf(undone []*Removed, certain run) (uncertain []*Removed) {
	sure := map[*Removed]bool{}
	for _, x := range certain {
		sure[x] = true
	}
	for _, x := range undone {
		guessed := !identified(x) || !identified(certain.first())
		if guessed && !sure[x] && compareRemovals(x, certain.first()) <= 0 {
			uncertain = append(uncertain, x)
		}
	}
	slices.SortStableFunc(uncertain, compareRemovals)
	return uncertain
}

// listUncertain lists the uncertain deletions that the plan undoes. Recovery files have their own rules.
func (p *restorePlan) listUncertain() {
	steps := map[*machine.Removal]*step{}
	for _, s := range p.steps {
		steps[s.from] = s
	}
	more := 0
	for _, x := range p.uncertain {
		switch s := steps[&x.Removal]; {
		case s == nil || s.database != "":
		case len(p.Uncertain) == maxUncertain:
			more++
		default:
			p.Uncertain = append(p.Uncertain, s.name("deleted at "+x.When().Std().UTC().Format(time.RFC3339Nano)))
		}
	}
	if more > 0 {
		p.Uncertain = append(p.Uncertain, RestoredName{Path: p.To, Type: machine.TypeDir, Reason: fmt.Sprintf("%d more names in it, deleted later", more)})
	}
}
