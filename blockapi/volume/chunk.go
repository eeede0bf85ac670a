package volume

import (
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// chunk is where the pages of a chunk are. It does not change.
type chunk struct {
	refs  []store.Ref
	pages [machine.ChunkPages]place
}

// place is a page of a blob: the number of the blob among the refs plus one, or
// nothing for zeroes.
type place struct{ ref, page uint16 }

// nowhere is a chunk of zeroes.
var nowhere = &chunk{}

// with returns the chunk with runs laid over it.
func (c *chunk) with(runs []machine.Run) *chunk {
	if len(runs) == 0 {
		return c
	}
	next := &chunk{pages: c.pages}
	next.refs = append(make([]store.Ref, 0, len(c.refs)+1), c.refs...)
	for _, r := range runs {
		if r.Zero() {
			clear(next.pages[r.Page : r.Page+r.Pages])
			continue
		}
		ref := next.add(r.Blob)
		for i := range r.Pages {
			next.pages[r.Page+i] = place{ref, uint16(r.Off + i)}
		}
	}
	next.forgetRefs()
	return next
}

func (c *chunk) add(r store.Ref) uint16 {
	for i := len(c.refs); i > 0; i-- {
		if c.refs[i-1].Blob == r.Blob {
			return uint16(i)
		}
	}
	c.refs = append(c.refs, r)
	return uint16(len(c.refs))
}

// forgetRefs drops the refs that no page names any more.
func (c *chunk) forgetRefs() {
	renamed := make([]uint16, len(c.refs)+1)
	used := make([]store.Ref, 0, len(c.refs))
	for i := range c.pages {
		p := &c.pages[i]
		if p.ref != 0 && renamed[p.ref] == 0 {
			used = append(used, c.refs[p.ref-1])
			renamed[p.ref] = uint16(len(used))
		}
		p.ref = renamed[p.ref]
	}
	c.refs = used
}

// size is what the chunk takes in memory, about.
func (c *chunk) size() int64 {
	if c == nowhere {
		return 128
	}
	return int64(4*len(c.pages) + 24*cap(c.refs) + 128)
}
