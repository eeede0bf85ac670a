package machine

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/store"
)

// Stay is what a row knows of its version's moves between classes.
//
// Its field: u64 since | u16 class | u64 moved.
type Stay struct {
	Since store.Time // it is in its storage class; zero: since it was made
	// While a move is under way, the first Moved bytes are in the class To, and the others
	// may be in any.
	To    store.Class
	Moved int64
}

func (s Stay) field() []byte {
	if s == (Stay{}) {
		return nil
	}
	var e encoder
	e.u64(uint64(s.Since))
	e.u16(uint16(s.To))
	e.u64(uint64(s.Moved))
	return e.b
}

func decodeStay(b []byte, bad *bool) Stay {
	d := decoder{b: b}
	s := Stay{d.time(), d.class(), d.size()}
	*bad = *bad || d.bad || len(d.b) > 0
	return s
}

// MovedUpTo returns how many of the version's first bytes are known to be in a class.
func (r *Record) MovedUpTo(class store.Class) int64 {
	switch {
	case r.Stay.Moved == 0 && r.Class == class:
		return r.Size
	case r.Stay.To == class:
		return r.Stay.Moved
	}
	return 0
}

// Whole reports whether the piece is all of its run.
func (p *Piece) Whole() bool { return p.Len == cmp.Or(int(p.Frame.Size), p.Stored()) }

// swapBlobs puts the copies of a step in, if the pieces are those that its sender saw: also
// those that stay, as it has judged them. The caller writes the row of r.
func swapBlobs(t *txn, key []byte, r *objRec, s *MoveStep) error {
	loc := locator{rd: t, key: key, head: r, off: s.From, end: s.From + s.Len}
	if err := loc.run(); err != nil {
		return err
	}
	if !slices.EqualFunc(loc.pieces, s.Swaps, func(p Piece, w Swap) bool { return p.Ref.Blob == w.Old }) {
		return Overtaken(string(key))
	}
	for i, w := range s.Swaps {
		p := &loc.pieces[i]
		if w.New == nil {
			continue
		}
		if p.Data != nil || !p.Whole() || int(w.Frame.Size) != p.Len || w.New.Len == 0 || w.New.Len > store.MaxBlob {
			return fail(moving, key, store.KindInvalid, ReasonBody, "")
		}
		if err := t.Ref(w.New.Blob); err != nil {
			return err
		}
		if err := swapInRow(t, key, r, p.Place.Part, &w); err != nil {
			return err
		}
		t.Unref(p.Ref)
	}
	return nil
}

// swapInRow changes the row that names a blob of r: its own, its manifest, or that of a part.
func swapInRow(t *txn, key []byte, r *objRec, part int, w *Swap) error {
	switch r.body.kind {
	case bodyManifest:
		b, err := loadManifest(t, key, r.Version)
		if err != nil {
			return err
		}
		b.swap(w)
		t.Put(colManifest, key, rowSuffix(r.Version[:], 0), encodeManifest(b))
	case bodyParts:
		p, err := loadPart(t, key, r.body.upload, part)
		if err != nil {
			return err
		}
		p.body.swap(w)
		t.Put(colPart, key, rowSuffix(r.body.upload[:], part), p.encode())
	default:
		r.body.swap(w)
	}
	return nil
}

// swap replaces a blob of b. A body gets frames with the first blob that needs one.
func (b *body) swap(w *Swap) {
	if b.frames == nil && w.Frame != (frame.Frame{Size: w.New.Len}) {
		for _, r := range b.refs {
			b.frames = append(b.frames, frame.Frame{Size: r.Len})
		}
	}
	for i := range b.refs {
		if b.refs[i].Blob == w.Old {
			if b.refs[i] = w.New.Ref; b.frames != nil {
				b.frames[i] = w.Frame
			}
		}
	}
}
