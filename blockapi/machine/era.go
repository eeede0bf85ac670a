package machine

import (
	"cmp"

	"cairn/store"
)

var _ store.Restorer = (*Machine)(nil)

// Restore implements [store.Restorer]. The journals' holders know later volumes, epochs
// and segments than a backup does, and exports later snapshots. Segments that the rows
// name are replayed as far as they are still there; one that was trimmed looks like one
// that was never begun, so every volume is impaired.
func (*Machine) Restore(e store.Era, col store.Col, value []byte) ([]byte, error) {
	edit := func(row wirer, change func() error) ([]byte, error) {
		err := decode(value, row, store.KindCorrupt, "row of a backup")
		if err == nil {
			err = change()
		}
		if err != nil {
			return nil, err
		}
		return encode(row), nil
	}
	switch col {
	case colFamily:
		f := &familyRec{}
		return edit(f, func() error { return cmp.Or(store.Advance(e, &f.lastBranch), store.Advance(e, &f.lastSnapshot)) })
	case colBranch:
		r := &branchRec{}
		return edit(r, func() error {
			if r.owner != "" {
				r.owner, r.lease = "", 0
			}
			return cmp.Or(store.Advance(e, &r.epoch), store.Advance(e, &r.segment))
		})
	case colVolume:
		v := &volumeRec{}
		return edit(v, func() error { v.impaired = true; return nil })
	}
	return value, nil
}
