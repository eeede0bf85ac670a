package machine

import "github.com/cairn-storage/cairn/store"

// layer is a branch as of a seq.
type layer struct {
	branch Branch
	seq    Seq
}

// window is a layer without its versions before oldest; see [reversion].
type window struct {
	layer
	oldest Seq
}

// newestIn returns the seq of the newest version of a chunk in a window.
func (v versions) newestIn(w window, chunk uint32) (Seq, bool) {
	at, ok := v.newest(chunk, w.branch, w.seq)
	return at, ok && at >= w.oldest
}

// sameVersion reports whether two lineages show the same version of a chunk.
func (v versions) sameVersion(a, b []window, chunk uint32) bool {
	return v.version(a, chunk) == v.version(b, chunk)
}

// version returns the version of a chunk that a lineage shows, or the zero layer.
func (v versions) version(ls []window, chunk uint32) layer {
	for _, l := range ls {
		if at, ok := v.newestIn(l, chunk); ok {
			return layer{l.branch, at}
		}
	}
	return layer{}
}

// lineage returns where a read of a branch at seq looks, in this order: the
// branch, its parent as of the clone, and so on. The number of layers is
// bounded by [MaxDepth] when a clone is made. The end of a [reversion] can add those of its branch.
func (v view) lineage(b Branch, seq Seq) ([]window, error) {
	var ls []window
	for b != 0 {
		if len(ls) > MaxDepth*MaxDepth {
			return nil, &store.Error{Op: "find parents", Kind: store.KindCorrupt, Resource: "branch row of " + b.String()}
		}
		r, err := v.branch(b)
		if err != nil {
			return nil, err
		}
		oldest, under := r.base(seq)
		ls = append(ls, window{layer{b, seq}, oldest})
		b, seq = under.branch, under.seq
	}
	return ls, nil
}

// resolve returns the content of a chunk as the layers show it, nil if none of
// them has a version. A version hides all that lies under it.
func (v versions) resolve(ls []window, chunk uint32) (*content, error) {
	at := v.version(ls, chunk)
	if at.branch == 0 {
		return nil, nil
	}
	return v.chunkRow(chunk, at.branch, at.seq)
}

// visible is a version that a read of some layers sees.
type visible struct {
	chunk uint32
	layer int // which of the layers has it
	seq   Seq
}

// next returns the first chunk at or behind from of which a read of the layers
// sees a version. budget is how many chunks it may look at; it is lowered by
// those looked at, and when it is used up, more is the chunk to go on from.
func (v versions) next(ls []window, from uint32, budget *int) (x visible, ok bool, more uint32) {
	for ; *budget > 0; *budget-- {
		skip, last := uint32(0), true
		for i, l := range ls {
			if at, ok := v.newestIn(l, from); ok {
				*budget--
				return visible{from, i, at}, true, 0
			}
			if to, any := v.after(from, l.layer); any && (last || to < skip) {
				skip, last = to, false
			}
		}
		if last {
			return visible{}, false, 0
		}
		from = skip
	}
	return visible{}, false, from
}

// after returns the first chunk behind from that may have a version of the
// layer, which has none of from itself.
func (v versions) after(from uint32, l layer) (uint32, bool) {
	if !v.rows.seek(chunkSuffix(from, l.branch, l.seq)) {
		return 0, false
	}
	return max(suffix32(v.rows.suffix(), 0), from+1), true
}
