package meta

import (
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// colEra has one row in a group that a recovery has renumbered: u8 format | u8 era.
const colEra = 0x4d

// GenerationCommand returns the command that begins a generation in a metadata group. Applying it
// again changes nothing.
func GenerationCommand(e store.Era) ([]byte, error) {
	return encodeCommand(&pb.MetaCommand{Cmd: &pb.MetaCommand_BeginGeneration{BeginGeneration: uint32(e)}})
}

// readEra returns the generation that the group began last, or 0.
func readEra(rows raftgroup.Rows) (store.Era, error) {
	row, ok, err := rows.Get([]byte{colEra})
	switch {
	case err != nil || !ok:
		return 0, err
	case len(row) != 2 || row[0] != rowFormat:
		return 0, unknownFormat("generation row", append(row, 0)[0])
	}
	return store.Era(row[1]), nil
}

// beginGeneration renumbers every range of which the group has all rows.
func (f *fsm) beginGeneration(tx *raftgroup.Txn, at store.Time, e store.Era) error {
	if current, err := readEra(tx); err != nil || current >= e {
		return err
	}
	all := maps.Collect(f.mirror.all)
	pins := map[store.NS][]pin{}
	for _, ns := range slices.Sorted(maps.Keys(all)) {
		for _, r := range all[ns].ranges {
			if r.state == receiving { // see renumberReceived
				continue
			}
			changed, err := f.renumber(tx, at, r, e)
			if err != nil {
				return err
			}
			pins[ns] = append(pins[ns], changed...)
		}
	}
	tx.Put([]byte{colEra}, []byte{rowFormat, byte(e)})
	for ns, changed := range pins {
		f.mirror.change(ns, changed)
	}
	return nil
}

// renumberAdopted renumbers a range that the group may have adopted before, in entries that it lost.
func (f *fsm) renumberAdopted(tx *raftgroup.Txn, at store.Time, r *rangeRow) ([]pin, error) {
	e, err := readEra(tx)
	if err != nil || r.ns.ID() >= e.First() {
		return nil, err
	}
	return f.renumber(tx, at, r, e)
}

// renumberReceived renumbers a range whose move began before the group's generation, once all its
// rows have arrived. A move has the number of a version of the range directory.
func (f *fsm) renumberReceived(tx *raftgroup.Txn, at store.Time, r *rangeRow) ([]pin, error) {
	e, err := readEra(tx)
	if err != nil || r.move >= e.First() {
		return nil, err
	}
	return f.renumber(tx, at, r, e)
}

// renumber runs the [store.Renumberer] of a range, and returns the pinned rows that it changed.
func (f *fsm) renumber(tx *raftgroup.Txn, at store.Time, r *rangeRow, e store.Era) ([]pin, error) {
	m, ok := f.machines[r.ns.Kind()].(store.Renumberer)
	if !ok {
		return nil, nil
	}
	t := &txn{reader: reader{rows: tx, rng: r, mirror: f.mirror, state: f.mirror.of(r.ns)}, tx: tx, at: at}
	if err := m.Renumber(t, e); err != nil {
		return nil, err
	}
	return t.pins, t.err
}
