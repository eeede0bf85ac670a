package meta

import (
	"bytes"
	"context"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// onUndecided runs f on rows that have undecided commands. The mirror lacks those, so the ranges
// and the pinned rows are read from the rows. known is the namespace's state without the commands.
func (q *question) onUndecided(ctx context.Context, rows raftgroup.Rows, known *mirrored, f func(*reader) ([]byte, error)) ([]byte, error) {
	state, err := rangesIn(rows, store.NS(q.Ns), known)
	if err != nil {
		return nil, err
	}
	rng := state.find(q.Key)
	if !q.hasArrived(rng) && !q.hasNotLeft(ctx, rng) {
		rng, err = state.rangeOf(q.Key)
		if err != nil {
			return nil, err
		}
	}
	return f(&reader{rows: rows, rng: rng, mirror: &mirror{}, leaderless: true})
}

// rangesIn returns the ranges of a namespace in rows. One without a layout row has never been
// reshaped, so it has the known ranges.
func rangesIn(rows raftgroup.Rows, ns store.NS, known *mirrored) (*mirrored, error) {
	value, ok, err := rows.Get(layoutKey(ns))
	if err != nil || !ok {
		return known, err
	}
	layout, err := decodeLayout(value)
	if err != nil {
		return nil, err
	}
	return &mirrored{version: layout.Version, ranges: rangesOf(layout)}, nil
}

// reconcile returns the reply that is right before and after an undecided entry, if there is one.
func (q *question) reconcile(earlier, later []byte) ([]byte, bool) {
	if bytes.Equal(earlier, later) {
		return earlier, true
	}
	machine, ok := q.machine.(store.Reconciler)
	if !ok {
		return nil, false
	}
	return machine.Reconcile(q.Query, earlier, later)
}
