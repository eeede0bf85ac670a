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

// uncertainOf returns those of the undone deletions that a pause or a listing separates from the rest, where no
// process shows that they belong to it. The oldest is first. own is the run that removed top.
func uncertainOf(undone []*Removed, own run, top *Removed) []*Removed {
	all := slices.SortedStableFunc(slices.Values(undone), compareRemovals)
	if identified(top) {
		return slices.DeleteFunc(beforeBreak(all, own.first(), 0), identified)
	}
	return beforeBreak(all, top, passOver(own, top.Attr.Ino))
}

// beforeBreak goes back from one of the ordered deletions, and returns those before a pause or its process's listing.
func beforeBreak(all []*Removed, from *Removed, listed uint64) []*Removed {
	for i := slices.Index(all, from); i > 0; i-- {
		x := all[i-1]
		if pause(x, all[i]) > steadyPause || sameProcess(x, from) && x.Step < listed {
			return all[:i]
		}
	}
	return nil
}

// underWay reports whether a deletion before the last listing looks like part of the same removal. A mount cannot
// tell hidden processes apart, so that listing may be a bystander's. youngest is of the names deleted after x.
func underWay(x, next, youngest *Removed) bool {
	return !identified(x) && x.Listed != 0 && pause(x, next) <= steadyPause && existedWith(&youngest.Attr, x)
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
