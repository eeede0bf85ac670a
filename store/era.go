package store

import "fmt"

// Era counts the restores of a cluster's metadata; it is 0 before the first. Disks
// remember numbers that were handed out after the backup, so a restore moves every such
// counter to where its era begins.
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

// EraOf returns the era in which a counter that [Advance] moves had a value.
func EraOf(counter uint64) Era { return Era(counter / eraNumbers) }

// Restorer is a [Machine] whose rows count something that outlives them on the disks.
type Restorer interface {
	// Restore returns what a row of a backup is in a new era. It is deterministic.
	Restore(e Era, col Col, value []byte) ([]byte, error)
}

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
