package placement

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// Widening is the change of policies that suits a cluster which has grown, or shrinks.
type Widening struct {
	Added      []Policy            // numbered behind those there are
	Successors map[PolicyID]Policy // by the policy that each replaces
}

// Widen compares the open policies with those that [ChoosePolicies] gives now. A policy
// that is chosen again stays, as does one of a class for which none is, unless that is a wide
// class which the standard has outgrown. It fails with [store.KindPrecondition] if a successor
// survives less, or is narrower. Only the codes of one machine and outgrown wide ones may become
// narrower, to spread further.
func Widen(t *Topology, policies []Policy) (*Widening, error) {
	chosen, err := ChoosePolicies(t)
	if err != nil {
		return nil, err
	}
	w := &Widening{Successors: map[PolicyID]Policy{}}
	for _, next := range chosen {
		if next.Class == store.ClassOneZone && NamedZone(policies) != "" {
			continue // see NameZone
		}
		next.ID = lastID(policies) + PolicyID(len(w.Added)) + 1
		// Three copies that take blobs of any size are not the three copies for small ones.
		i := slices.IndexFunc(policies, func(p Policy) bool {
			return p.State == StateOpen && p.Class == next.Class && hasWider(policies, p) == hasWider(chosen, next)
		})
		if i >= 0 {
			old := policies[i]
			if old.K == next.K && old.M == next.M && old.Level == next.Level {
				continue
			}
			if hasWider(policies, old) && old.K == 1 && old.M > next.M && old.Level == next.Level {
				continue // a machine that shrank to three disks keeps its three copies
			}
			if err := checkSuccessor(t, old, next); err != nil {
				return nil, err
			}
			w.Successors[old.ID] = next
		}
		w.Added = append(w.Added, next)
	}
	if err := w.mergeCopies(t, policies); err != nil {
		return nil, err
	}
	if err := w.mergeWide(t, policies); err != nil {
		return nil, err
	}
	return w, nil
}

// mergeWide moves the wide class into the standard one, if no wide code suits the cluster and its
// own is for a smaller failure domain. The class is meant to be as safe as the standard.
func (w *Widening) mergeWide(t *Topology, policies []Policy) error {
	all := slices.DeleteFunc(slices.Concat(policies, w.Added), func(p Policy) bool {
		_, replaced := w.Successors[p.ID]
		return replaced
	})
	wide, _ := Select(all, store.ClassWide, store.MaxBlob)
	standard, _ := Select(all, store.ClassStandard, store.MaxBlob)
	if wide.Class != store.ClassWide || wide.Level >= standard.Level {
		return nil
	}
	w.Successors[wide.ID] = standard
	return checkSuccessor(t, wide, standard)
}

// Changes reports whether any policy is added or replaced.
func (w *Widening) Changes() bool { return len(w.Added)+len(w.Successors) > 0 }

// mergeCopies gives the copies of small blobs the successor of the standard code, if that is
// copies too.
func (w *Widening) mergeCopies(t *Topology, policies []Policy) error {
	code, _ := Select(policies, store.ClassStandard, store.MaxBlob)
	copies, _ := Select(policies, store.ClassStandard, 1)
	next := w.Successors[code.ID]
	if _, replaced := w.Successors[copies.ID]; replaced || next.K != 1 {
		return nil
	}
	w.Successors[copies.ID] = next
	return checkSuccessor(t, copies, next)
}

// NarrowerThan reports whether the policy has fewer shards or data shards than another.
func (p Policy) NarrowerThan(other Policy) bool { return p.K < other.K || p.N() < other.N() }

// checkSuccessor does not count the loss of two zones, which three copies happen to
// survive: no class promises it, and the metadata has no majority then.
func checkSuccessor(t *Topology, old, next Policy) error {
	refuse := func(why string) error {
		return &store.Error{
			Op: "plan", Kind: store.KindPrecondition, Reason: "below-safety", Resource: old.Code(),
			Err: fmt.Errorf("%s suits these nodes and %s", next.Code(), why), Hint: "add nodes first",
		}
	}
	spreads := next.Level > old.Level && (old.Level == LevelDisk || old.Class == store.ClassWide)
	if next.NarrowerThan(old) && !spreads {
		return refuse("is narrower; codes can only be widened")
	}
	before, err := Promise(t, old)
	if err != nil {
		return err
	}
	after, err := Promise(t, next)
	if err != nil {
		return err
	}
	if min(after.After[1], 1) < min(before.After[1], 1) || min(after.Disks, 2) < min(before.Disks, 2) {
		return refuse(fmt.Sprintf("%s; now the data %s", after, before))
	}
	return nil
}

// Copysets are the sets of disks that groups may be re-encoded onto.
type Copysets [][]DiskID

// CopysetsOf returns the holders of the rows that were built for a policy, as far as they
// are all in and survive what the policy promises. These rows are balanced, so groups that
// take them in turn nearly are.
func CopysetsOf(t *Topology, p Policy, rows []PG) (sets Copysets) {
	promise, err := Promise(t, p)
	if err != nil {
		return nil // too few disks for any
	}
	for i := range rows {
		pg := &rows[i]
		if pg.Policy == p.ID && pg.Class == PGNormal && pg.Encoding == 0 && t.AllIn(pg.Holders) &&
			!rowMargin(t, int(p.K), &PG{Holders: pg.Holders}, t.Counted).Below(promise) {
			sets = append(sets, pg.Holders)
		}
	}
	return sets
}

// For returns the set whose turn it is, nil if there is none.
func (c Copysets) For(pg PGID) []DiskID {
	if len(c) == 0 {
		return nil
	}
	return c[int(pg)%len(c)]
}

// AllIn reports whether all these disks are known and in.
func (t *Topology) AllIn(disks []DiskID) bool {
	return !slices.ContainsFunc(disks, func(d DiskID) bool {
		i, ok := t.diskAt[d]
		return !ok || t.disks[i].Admin != DiskIn
	})
}
