package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// An index is a column whose suffixes lead to inodes. The row for an inode is under the key of its region.

// visitor is called for the rows of an index, until it says stop.
type visitor func(suffix, value []byte) (stop bool, err error)

// eachIndexed visits an index in the order of its suffixes, from one on.
func (v view) eachIndexed(col store.Col, from []byte, f visitor) error {
	return v.mergeRegions(col, nil, nil, from, f)
}

// eachIndexedHere is eachIndexed for the regions of this range.
func (v view) eachIndexedHere(col store.Col, from []byte, f visitor) error {
	return v.mergeRegions(col, v.rd.RangeStart(), v.rd.RangeEnd(), from, f)
}

// anyIndexed reports whether an index has a suffix with a prefix.
func (v view) anyIndexed(col store.Col, prefix []byte) (found bool, err error) {
	err = v.eachIndexed(col, prefix, func(suffix, _ []byte) (bool, error) {
		found = bytes.HasPrefix(suffix, prefix)
		return true, nil
	})
	return found, err
}

// regionHead is the next row of an index in one region.
type regionHead struct {
	region        machine.Ino
	suffix, value []byte
}

func (v view) mergeRegions(col store.Col, lower, upper, from []byte, f visitor) (err error) {
	if v.layout.Whole() {
		return v.walk(col, machine.Root, from, f)
	}
	it, err := v.rd.Iter(col, lower, upper)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, it.Close()) }()
	var heads []regionHead // the first is last
	push := func() {
		h := regionHead{machine.InoOf(it.Key()), bytes.Clone(it.Suffix()), bytes.Clone(it.Value())}
		i, _ := slices.BinarySearchFunc(heads, h, func(a, b regionHead) int { return bytes.Compare(b.suffix, a.suffix) })
		heads = slices.Insert(heads, i, h)
	}
	for ok := it.SeekGE(machine.Root.Key(), from); ok; {
		region := machine.InoOf(it.Key())
		if bytes.Compare(it.Suffix(), from) >= 0 {
			push()
			region++
		}
		ok = it.SeekGE(region.Key(), from)
	}
	for len(heads) > 0 {
		h := heads[len(heads)-1]
		heads = heads[:len(heads)-1]
		if stop, err := f(h.suffix, h.value); stop || err != nil {
			return err
		}
		if it.SeekGE(h.region.Key(), slices.Concat(h.suffix, []byte{0})) && machine.InoOf(it.Key()) == h.region {
			push()
		}
	}
	return nil
}
