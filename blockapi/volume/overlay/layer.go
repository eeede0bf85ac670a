// Package overlay keeps writes that are not flushed, exact by bytes.
//
// A [Layer] is what the writes of a stretch of the log come to: of overlapping
// ones, the last inserted shows. A volume has a list of layers; a new one begins
// where a flush or a snapshot is to end.
//
// A layer has no lock. Inserting needs exclusive use; all else may run at the same
// time as itself, and with nothing else once the layer is closed.
package overlay

import (
	"cmp"
	"iter"

	"github.com/RaduBerinde/btreemap"

	"github.com/cairn-storage/cairn/blockapi/volume/wal"
)

// Layer maps ranges of a volume to the records that were written there.
type Layer struct {
	spans *btreemap.BTreeMap[int64, span] // by their beginnings; they do not overlap
	cut   []kept                          // for Insert
}

// span is a range whose bytes the record has. It holds a reference to it.
type span struct {
	end int64
	rec *wal.Record
}

type kept struct {
	off int64
	span
}

// New returns an empty layer.
func New() *Layer {
	return &Layer{spans: btreemap.New[int64, span](16, cmp.Compare[int64])}
}

// Insert lays a record over the others.
func (l *Layer) Insert(r *wal.Record) {
	if r.Len == 0 {
		return
	}
	from, to := r.Off, r.Off+r.Len
	l.cut = l.cut[:0]
	for off, s := range l.within(from, to) {
		l.cut = append(l.cut, kept{off, s})
	}
	for _, k := range l.cut {
		l.trim(k, from, to)
	}
	r.Retain()
	l.spans.ReplaceOrInsert(from, span{to, r})
}

// trim takes [from, to) out of a span that it overlaps.
func (l *Layer) trim(k kept, from, to int64) {
	if k.off < from {
		l.spans.ReplaceOrInsert(k.off, span{from, k.rec})
		k.rec.Retain()
	} else if k.off != from { // else it is replaced
		l.spans.Delete(k.off)
	}
	if k.end > to {
		l.spans.ReplaceOrInsert(to, span{k.end, k.rec})
		k.rec.Retain()
	}
	k.rec.Release()
}

// within returns the spans that overlap [from, to), in order, uncut.
func (l *Layer) within(from, to int64) iter.Seq2[int64, span] {
	return func(yield func(int64, span) bool) {
		for off, s := range l.spans.Descend(btreemap.LT(from), btreemap.Min[int64]()) {
			if s.end > from && !yield(off, s) {
				return
			}
			break
		}
		for off, s := range l.spans.Ascend(btreemap.GE(from), btreemap.LT(to)) {
			if !yield(off, s) {
				return
			}
		}
	}
}

// Piece is a range and the record that has its bytes.
type Piece struct {
	Off, End int64
	Rec      *wal.Record
}

// Bytes returns the piece's bytes, nil for zeroes.
func (p *Piece) Bytes() []byte {
	if p.Rec.Data == nil {
		return nil
	}
	return p.Rec.Data[p.Off-p.Rec.Off : p.End-p.Rec.Off]
}

// Pieces returns what the layer has of [from, to), in order.
func (l *Layer) Pieces(from, to int64) iter.Seq[Piece] {
	return func(yield func(Piece) bool) {
		for off, s := range l.within(from, to) {
			if !yield(Piece{max(off, from), min(s.end, to), s.rec}) {
				return
			}
		}
	}
}

// Release lets go of the records. The layer must not be used any more.
func (l *Layer) Release() {
	for _, s := range l.spans.Ascend(btreemap.Min[int64](), btreemap.Max[int64]()) {
		s.rec.Release()
	}
	l.spans = nil
}
