package placement

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// Unfit returns, by policy, why its rows cannot move off the disks that are not in: there are too
// few others, or the rows would survive less on them, or could acknowledge no write. The errors are
// those of [NewPlan].
func Unfit(t *Topology, policies []Policy, rows []PG) map[PolicyID]error {
	unfit := map[PolicyID]error{}
	for _, p := range policies {
		held := heldBy(p, rows)
		if len(held) == 0 {
			continue
		}
		before := t.withIn(func(d Disk) bool { return d.Admin.Counted() && held[d.ID] })
		err := checkPolicy(before, t, p, false)
		if err == nil {
			err = checkLevel(t, p)
		}
		if err != nil {
			unfit[p.ID] = err
		}
	}
	return unfit
}

// checkLevel fails if the rows of a policy cannot survive the failure domain that its writes must,
// as when one machine with three disks is all that is left of three.
func checkLevel(t *Topology, p Policy) error {
	m, err := Promise(t, p)
	if err != nil || p.M == 0 || p.Level == LevelDisk || p.Level == LevelNode && m.After[0] > 0 || m.Zones() > 0 {
		return err
	}
	return &store.Error{
		Op: "plan", Kind: store.KindPrecondition, Reason: "below-safety", Resource: p.Code(),
		Err: fmt.Errorf("too few %ss are left for it to accept writes", p.Level), Hint: "add nodes first",
	}
}

// FormerPromise is [Promise] with every disk in that the policy's rows name.
func FormerPromise(t *Topology, p Policy, rows []PG) (Margin, error) {
	held := heldBy(p, rows)
	return Promise(t.withIn(func(d Disk) bool { return held[d.ID] }), p)
}

// heldBy returns the disks that hold a slot of the policy.
func heldBy(p Policy, rows []PG) map[DiskID]bool {
	held := map[DiskID]bool{}
	for i := range rows {
		if rows[i].Policy != p.ID || rows[i].State == StateRetired {
			continue
		}
		for _, d := range rows[i].Holders {
			held[d] = true
		}
	}
	return held
}

// withIn returns a topology in which the chosen disks are in.
func (t *Topology) withIn(chosen func(Disk) bool) *Topology {
	next := *t
	next.disks = slices.Clone(t.disks)
	for i, d := range next.disks {
		if chosen(d) {
			next.disks[i].Admin = DiskIn
		}
	}
	return &next
}

// Narrow returns successors for the open policies that are [Unfit]; the others stay. A successor
// is what [ChoosePolicies] gives the class on the disks that are in. If it gives none, the
// class moves into the one that stands in for it. A successor may be a policy that stays.
func Narrow(t *Topology, policies []Policy, rows []PG) (*Widening, error) {
	chosen, err := ChoosePolicies(t)
	if err != nil {
		return nil, err
	}
	n := narrowing{Widening: Widening{Successors: map[PolicyID]Policy{}}, last: lastID(policies)}
	var replaced []Policy
	unfit := Unfit(t, policies, rows)
	for _, p := range policies {
		switch {
		case p.State != StateOpen:
		case unfit[p.ID] != nil:
			replaced = append(replaced, p)
		default:
			n.open = append(n.open, p)
		}
	}
	for _, p := range replaced {
		size := blobSize(policies, p)
		if current, _ := Select(policies, p.Class, size); current.ID != p.ID {
			continue // a newer policy has taken over its class
		}
		next, _ := Select(chosen, p.Class, size)
		if named, err := NameZone(t, nil, p.Zone); err == nil {
			next = named
		}
		if next.Class == p.Class {
			n.add(next)
		}
	}
	// Copies that took blobs of all sizes may have been replaced by a code.
	copies, _ := Select(chosen, store.ClassStandard, 1)
	if small, _ := Select(n.open, store.ClassStandard, 1); len(replaced) > 0 && small.K > 1 && copies.K == 1 {
		n.add(copies)
	}
	for _, p := range replaced {
		n.Successors[p.ID], _ = Select(n.open, p.Class, blobSize(policies, p))
	}
	return &n.Widening, nil
}

// blobSize returns a size of the blobs that a policy is for.
func blobSize(policies []Policy, p Policy) int {
	if large, _ := Select(policies, p.Class, store.MaxBlob); p.K == 1 && p.Class == store.ClassStandard && large.ID != p.ID {
		return 1
	}
	return store.MaxBlob
}

// narrowing is the result of [Narrow] so far.
type narrowing struct {
	Widening
	open []Policy // those that stay, and Added
	last PolicyID
}

// add opens a policy, unless an equal one is open.
func (n *narrowing) add(p Policy) {
	if slices.ContainsFunc(n.open, func(q Policy) bool {
		return q.K == p.K && q.M == p.M && q.Level == p.Level && q.Class == p.Class && q.Zone == p.Zone
	}) {
		return
	}
	n.last++
	p.ID = n.last
	n.open = append(n.open, p)
	n.Added = append(n.Added, p)
}
