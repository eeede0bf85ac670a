package store

import "fmt"

// Era is a generation of a cluster's metadata. It is 0 until a restore, or a recovery that may lose
// log entries, begins a new one. Disks and clients remember numbers that the lost entries handed
// out, so every counter moves to where the new era begins.
type Era uint8

// eraNumbers is how far apart the counters of two eras begin.
const eraNumbers = 1 << 24

// Advance moves a counter to where era e begins. Unless that skips half an era's numbers
// at least, it refuses with [KindConflict].
func Advance[T ~uint32 | ~uint64](e Era, counter *T) error {
	first := T(e) * eraNumbers
	if e == 0 || *counter > first-eraNumbers/2 {
		return &Error{
			Op: "restore", Kind: KindConflict, Err: fmt.Errorf("a counter is at %d, too high for restore generation %d", *counter, e),
			Hint: "restore all nodes with a higher --generation",
		}
	}
	*counter = first
	return nil
}

// Skip is [Advance] for a state machine, which cannot refuse. A counter that is too high for e moves
// to the start of the first era that is far enough ahead of it.
func Skip[T ~uint32 | ~uint64](e Era, counter *T) {
	*counter = max(T(e), (*counter+eraNumbers/2-1)/eraNumbers+1) * eraNumbers
}

// First returns the value at which counters begin in the era.
func (e Era) First() uint64 { return uint64(e) * eraNumbers }

// EraOf returns the era in which a counter that [Advance] moves had a value.
func EraOf(counter uint64) Era { return Era(counter / eraNumbers) }

// Restorer is a [Machine] whose rows count something that outlives them on the disks.
type Restorer interface {
	// Restore returns what a row of a backup is in a new era. It is deterministic.
	Restore(e Era, col Col, value []byte) ([]byte, error)
}

// Renumberer is a [Machine] whose rows count something that outlives lost log entries.
type Renumberer interface {
	// Renumber makes sure that a range never again hands out a number of an earlier era, and ends
	// the sessions and leases of those eras. The range may have no rows yet. It is deterministic.
	Renumber(tx Txn, e Era) error
}

// ReasonUnproven marks a [KindNotFound] for a namespace that the registry lacks without proof that
// it was deleted. Its data must be kept.
const ReasonUnproven = "namespace-unproven"

// Row is one of a machine, with its address.
type Row struct {
	NS                 NS
	Col                Col
	Key, Suffix, Value []byte
}

// Referrer is a [Machine] that tells what its rows refer to, so that a restored cluster
// can find out what it lacks.
type Referrer interface {
	// Refs returns the blobs of a row and says, for people, whose data they are. Each
	// blob that the machine refers to is told of one row at least.
	Refs(row Row) (what string, refs []Ref, err error)
}
