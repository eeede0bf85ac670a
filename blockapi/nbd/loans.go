package nbd

import (
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// loan is bytes that stand in for a part of a read's buffer, which may save copying them there.
type loan struct {
	from  int
	bytes *store.Bytes
}

// AllowLoans says that the caller of a read calls [Holes.Borrowed] after it, and at last [Holes.Reset].
func (h *Holes) AllowLoans() { h.takesLoans = true }

// TakesLoans reports whether the export may call [Holes.Lend].
func (h *Holes) TakesLoans() bool { return h.takesLoans }

// Lend says that the buffer reads as b from index from on, and was not filled there. It takes b over.
// Calls must come in ascending order and not overlap.
func (h *Holes) Lend(from int, b *store.Bytes) { h.loans = append(h.loans, loan{from, b}) }

// Borrowed returns the lent bytes if they replace all of p, the buffer of the read. Otherwise it
// copies them into p and returns nil, so that a reply never keeps more memory than its length.
func (h *Holes) Borrowed(p []byte) (parts [][]byte) {
	lent := 0
	for _, l := range h.loans {
		parts = append(parts, l.bytes.Parts()...)
		lent += l.bytes.Len()
	}
	if lent == len(p) {
		return parts
	}
	for _, l := range h.loans {
		to := p[l.from:]
		for _, part := range l.bytes.Parts() {
			to = to[copy(to, part):]
		}
	}
	h.returnLoans()
	return nil
}

func (h *Holes) returnLoans() {
	for _, l := range h.loans {
		l.bytes.Release()
	}
	clear(h.loans)
	h.loans = h.loans[:0]
}

// replyBorrowed answers READ with lent bytes, and frees its buffer.
func (s *session) replyBorrowed(r *request, parts [][]byte) {
	r.holes.runs = r.holes.runs[:0]
	s.replyRead(r)
	r.out = append(r.out[:len(r.out)-1], parts...) // without holes, the buffer comes last
	r.borrowed = len(r.data)
	arena.Put(r.data)
	r.data = nil
}
