package fsm

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// stepInodes is how many inodes a page of everything looks at: some came after the snapshot.
const stepInodes = 4096

// allRows lists every row that the snapshot has, inode by inode. What an inode was then never
// changes, so it does not matter what becomes of it between two pages.
func allRows(x *machine.AskChanges, v view, out *machine.Changes) error {
	at := machine.RowPlace{Ino: machine.Root}
	if len(x.From) > 0 {
		if len(x.From) < 9 {
			return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "a place of %d bytes", len(x.From))
		}
		at = machine.RowPlace{Col: store.Col(x.From[8]), Ino: machine.InoOf(x.From), Suffix: x.From[9:]}
	}
	then := v.as(x.At)
	for range stepInodes {
		n, err := v.inodeFrom(at.Ino)
		if err != nil || n == 0 {
			return err
		}
		if n != at.Ino {
			at = machine.RowPlace{Ino: n}
		}
		next, err := addInodeRows(out, then, at)
		if err != nil || next != nil {
			out.Next = next
			return err
		}
		at = machine.RowPlace{Ino: n + 1}
	}
	out.Next = placeBytes(at)
	return nil
}

func placeBytes(p machine.RowPlace) []byte {
	return append(append(binary.BigEndian.AppendUint64(nil, uint64(p.Ino)), byte(p.Col)), p.Suffix...)
}

// inodeFrom returns the first inode from one on that has rows, or had some when a snapshot was
// taken; 0 if there is none.
func (v view) inodeFrom(n machine.Ino) (first machine.Ino, err error) {
	for _, col := range []store.Col{machine.ColInode, machine.ColOld} {
		it, err := v.rd.Iter(col, n.Key(), nil)
		if err != nil {
			return 0, err
		}
		if it.SeekGE(n.Key(), nil) {
			if found := machine.InoOf(it.Key()); first == 0 || found < first {
				first = found
			}
		}
		if err := it.Close(); err != nil {
			return 0, err
		}
	}
	return first, nil
}

// addInodeRows adds the rows of an inode from a place on, and returns where to go on if the page is
// full.
func addInodeRows(p *machine.Changes, v view, from machine.RowPlace) (next []byte, err error) {
	r, err := v.inode(from.Ino)
	if store.ReasonOf(err) == machine.ReasonStale {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, col := range r.Columns() {
		if col < from.Col {
			continue
		}
		start := []byte(nil)
		if col == from.Col {
			start = from.Suffix
		}
		err := v.walk(col, from.Ino, start, func(suffix, _ []byte) (bool, error) {
			at := machine.RowPlace{Col: col, Ino: from.Ino, Suffix: bytes.Clone(suffix)}
			if p.Full() {
				next = placeBytes(at)
				return true, nil
			}
			return false, addChange(p, v, at)
		})
		if err != nil || next != nil {
			return next, err
		}
	}
	return nil, nil
}
