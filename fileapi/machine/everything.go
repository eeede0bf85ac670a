package machine

import (
	"bytes"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// stepInodes is how many inodes a page of everything looks at: some came after the snapshot.
const stepInodes = 4096

// all lists every row that the snapshot has, inode by inode. What an inode was then never
// changes, so it does not matter what becomes of it between two pages.
func (x *askChanges) all(v view, out *Changes) error {
	at := rowPlace{ino: Root}
	if len(x.From) > 0 {
		if len(x.From) < 9 {
			return refuse(store.KindInvalid, ReasonArgument, "a place of %d bytes", len(x.From))
		}
		at = rowPlace{store.Col(x.From[8]), inoOf(x.From), x.From[9:]}
	}
	then := v.as(x.At)
	for range stepInodes {
		n, err := v.inodeFrom(at.ino)
		if err != nil || n == 0 {
			return err
		}
		if n != at.ino {
			at = rowPlace{ino: n}
		}
		next, err := out.inode(then, at)
		if err != nil || next != nil {
			out.Next = next
			return err
		}
		at = rowPlace{ino: n + 1}
	}
	out.Next = placeBytes(at)
	return nil
}

func placeBytes(p rowPlace) []byte {
	return append(append(binary.BigEndian.AppendUint64(nil, uint64(p.ino)), byte(p.col)), p.suffix...)
}

// inodeFrom returns the first inode from one on that has rows, or had some when a snapshot was
// taken; 0 if there is none.
func (v view) inodeFrom(n Ino) (first Ino, err error) {
	for _, col := range []store.Col{colInode, colOld} {
		it, err := v.rd.Iter(col, n.Key(), nil)
		if err != nil {
			return 0, err
		}
		if it.SeekGE(n.Key(), nil) {
			if found := inoOf(it.Key()); first == 0 || found < first {
				first = found
			}
		}
		if err := it.Close(); err != nil {
			return 0, err
		}
	}
	return first, nil
}

// inode adds the rows of an inode from a place on, and returns where to go on if the page is
// full.
func (p *Changes) inode(v view, from rowPlace) (next []byte, err error) {
	r, err := v.inode(from.ino)
	if store.ReasonOf(err) == ReasonStale {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, col := range r.columns() {
		if col < from.col {
			continue
		}
		start := []byte(nil)
		if col == from.col {
			start = from.suffix
		}
		err := v.walk(col, from.ino, start, func(suffix, _ []byte) (bool, error) {
			at := rowPlace{col, from.ino, bytes.Clone(suffix)}
			if p.full() {
				next = placeBytes(at)
				return true, nil
			}
			return false, p.add(v, at)
		})
		if err != nil || next != nil {
			return next, err
		}
	}
	return nil, nil
}

// columns returns where an inode has rows that replicas get, ascending.
func (r *inodeRec) columns() []store.Col {
	cols := []store.Col{colInode}
	switch {
	case r.Type == TypeDir:
		cols = append(cols, colEntry, colOrder)
	case r.Mapped > 0:
		cols = append(cols, colChunk)
	}
	if r.flags&flagXattr != 0 {
		cols = append(cols, colXattr)
	}
	if r.Type != TypeDir && r.Links > 1 {
		cols = append(cols, colParent)
	}
	return cols
}
