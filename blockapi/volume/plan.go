package volume

import (
	"bytes"
	"math"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/overlay"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
)

// step is a run of pages that a flush changes.
type step struct {
	page  int64 // of the volume
	pages int64
	how   change
	rec   *wal.Record // of placed pages
}

// change is what becomes of pages.
type change uint8

const (
	zeroed  change = iota // they are holes
	written               // they are new whole
	patched               // a part of what they were stays
	placed                // they are new whole, and in the blob of a record
)

var zeroPage [machine.PageSize]byte

// plan goes through a layer by pages. If aged is set, no page counts as placed.
func plan(l *overlay.Layer, aged bool) (steps []step) {
	for at := int64(0); ; {
		p, ok := first(l, at)
		if !ok {
			return steps
		}
		s := step{page: p.Off / machine.PageSize, pages: 1}
		at = s.page * machine.PageSize
		switch whole := (p.End - at) / machine.PageSize; {
		case p.Off > at || whole == 0:
			s.how = mixed(l, at)
		case p.Rec.Data == nil:
			s.pages = whole
		case p.Rec.Placed.Len > 0 && !aged:
			s.pages, s.how, s.rec = whole, placed, p.Rec
		case !bytes.Equal(p.Bytes()[:machine.PageSize], zeroPage[:]):
			s.how = written
		}
		at += s.pages * machine.PageSize
		if n := len(steps) - 1; n >= 0 && steps[n].how == s.how && steps[n].rec == s.rec && steps[n].page+steps[n].pages == s.page {
			steps[n].pages += s.pages
		} else {
			steps = append(steps, s)
		}
	}
}

func first(l *overlay.Layer, at int64) (overlay.Piece, bool) {
	for p := range l.Pieces(at, math.MaxInt64) {
		return p, true
	}
	return overlay.Piece{}, false
}

// mixed says what becomes of a page that no single record covers.
func mixed(l *overlay.Layer, at int64) change {
	covered, zeroes := int64(0), true
	for p := range l.Pieces(at, at+machine.PageSize) {
		covered += p.End - p.Off
		zeroes = zeroes && p.Rec.Data == nil
	}
	switch {
	case covered < machine.PageSize:
		return patched
	case zeroes:
		return zeroed
	}
	return written
}
