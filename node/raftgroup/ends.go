package raftgroup

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// columnEnds has, for some columns of a group, a key that no row of the column sorts after.
// It is valid while all writes come from [Txn.apply]: an installed snapshot needs a new one.
type columnEnds map[byte][]byte

// after reports whether key sorts after all rows of its column.
func (e columnEnds) after(rows groupRows, key []byte) (bool, error) {
	end, known := e[key[0]]
	if !known {
		var err error
		end, err = rows.lastKey(key[0])
		if err != nil {
			return false, err
		}
		e[key[0]] = end
	}
	return bytes.Compare(key, end) > 0, nil
}

// wrote takes a new row into account.
func (e columnEnds) wrote(key []byte) {
	if end, known := e[key[0]]; known && bytes.Compare(key, end) > 0 {
		e[key[0]] = append(end[:0], key...)
	}
}

// lastKey returns a copy of the last key of a column, or nil if it is empty.
func (g groupRows) lastKey(column byte) (key []byte, err error) {
	var upper []byte
	if column < 0xff {
		upper = []byte{column + 1}
	}
	lo, hi := clip(g.id, []byte{column}, upper)
	it, err := g.r.NewIter(&pebble.IterOptions{LowerBound: lo, UpperBound: hi})
	if err == nil {
		if it.Last() {
			key = bytes.Clone(it.Key()[prefixLen:])
		}
		err = explainDamage(it.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("read rows: %w", err)
	}
	return key, nil
}
