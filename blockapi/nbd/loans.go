package nbd

import "github.com/cairn-storage/cairn/store"

// loan is bytes that stand in for a part of a read's buffer, which saves copying them there.
type loan struct {
	from  int
	bytes *store.Bytes
}

// AllowLoans says that the caller of a read takes its result from [Holes.AppendContents], and then
// calls [Holes.Reset].
func (h *Holes) AllowLoans() { h.takesLoans = true }

// TakesLoans reports whether the export may call [Holes.Lend].
func (h *Holes) TakesLoans() bool { return h.takesLoans }

// Lend says that the buffer reads as b from index from on, and was not filled there. Calls must come
// in ascending order and not overlap. b is released by [Holes.Reset].
func (h *Holes) Lend(from int, b *store.Bytes) { h.loans = append(h.loans, loan{from, b}) }

func (h *Holes) returnLoans() {
	for _, l := range h.loans {
		l.bytes.Release()
	}
	clear(h.loans)
	h.loans = h.loans[:0]
}

// AppendContents appends the slices that p[from:to] reads as. The range has no hole and cuts no loan.
func (h *Holes) AppendContents(out [][]byte, p []byte, from, to int) [][]byte {
	for _, l := range h.loans {
		if l.from < from || l.from >= to {
			continue
		}
		if l.from > from {
			out = append(out, p[from:l.from])
		}
		out = append(out, l.bytes.Parts()...)
		from = l.from + l.bytes.Len()
	}
	if from < to {
		out = append(out, p[from:to])
	}
	return out
}
