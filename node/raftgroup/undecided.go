package raftgroup

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/store"
)

// Answer runs a query on the snapshot, and then on the rows as each undecided entry would leave
// them. Any of these states may be the committed one, and the other half of the voters may be
// serving it. So all runs must fail alike, or reconcile must find one result for them all;
// otherwise the error has [store.ReasonNoQuorum]. A result must not refer to the rows' memory.
//
// A snapshot of a leader has no undecided entries, and the query runs once.
func (s *Snapshot) Answer[T any](query func(Rows) (T, error), reconcile func(earlier, later T) (T, bool)) (T, error) {
	result, err := query(s)
	if s.undecided == nil || isDamage(err) {
		return result, err
	}
	for _, changes := range s.undecided.states {
		agreed := false
		stateErr := s.withChanges(changes, func(rows Rows) {
			later, laterErr := query(rows)
			if err != nil || laterErr != nil {
				agreed = sameError(err, laterErr)
				return
			}
			result, agreed = reconcile(result, later)
		})
		if stateErr == nil && !agreed {
			stateErr = errUndecided(s.id)
		}
		if stateErr != nil {
			var none T
			return none, stateErr
		}
	}
	return result, err
}

func sameError(a, b error) bool {
	return a != nil && b != nil && store.KindOf(a) == store.KindOf(b) && store.ReasonOf(a) == store.ReasonOf(b) && a.Error() == b.Error()
}

// withChanges calls f with the rows as they are after a batch, which is never committed.
func (s *Snapshot) withChanges(changes []byte, f func(Rows)) error {
	g := s.round.of
	var source pebble.Batch
	err := source.SetRepr(changes)
	if err != nil {
		return err
	}
	b := g.h.db.NewIndexedBatch()
	defer b.Close()
	err = b.Apply(&source, nil)
	if err != nil {
		return err
	}
	f(storedRows{groupRows{r: b, id: s.id}})
	return g.checkRowsAt(s.undecided.from)
}

// CheckUnchanged fails as [Snapshot.Answer] does if an undecided entry writes to a column.
func (s *Snapshot) CheckUnchanged(column byte) error {
	if s.undecided != nil && s.undecided.columns[column] {
		return errUndecided(s.id)
	}
	return nil
}

// errUndecided is the error of a read whose result depends on an undecided entry.
func errUndecided(id GroupID) error {
	return &store.Error{
		Op: "read", Kind: store.KindUnavailable, Reason: store.ReasonNoQuorum, Resource: fmt.Sprintf("group %d", id),
		Err: errors.New("the outcome of a recent write is unknown until the group has a quorum again"),
	}
}
