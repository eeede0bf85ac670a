package volume

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxGets is how many blobs a read asks for at the same time.
	maxGets = 16
	// keptPages is the most pages that are kept of what one blob was asked for.
	keptPages = 16
)

// get is a range of pages that a read wants of a blob.
type get struct {
	ref         store.Ref
	page, pages int
	place       int64        // of the first one in the volume, in pages
	skip        int          // bytes of the first page that are not wanted
	at, n       int          // in the buffer; n is 0 if the pages are wanted in the cache only
	lent        *store.Bytes // the pages, if they stand in for that part of the buffer
}

// fill copies what is in memory, and reports whether that is all. What is not, is in
// r.gets then.
func (m *image) fill(r *read, p []byte) bool {
	r.gets = r.gets[:0]
	for i := range r.pieces {
		x := &r.pieces[i]
		switch {
		case x.rec != nil:
			copy(p[x.at:x.at+x.n], x.rec.Data[x.off:])
		case x.ref.Len != 0:
			m.fillPages(r, x, p)
		}
	}
	return len(r.gets) == 0
}

// fillPages copies the pages that are in the cache.
func (m *image) fillPages(r *read, x *piece, p []byte) {
	for done := 0; done < x.n; {
		page, in := (x.off+done)/machine.PageSize, (x.off+done)%machine.PageSize
		n := min(machine.PageSize-in, x.n-done)
		at := x.at + done
		done += n
		if m.cache.page(pageKey{x.ref.Blob, page}, p[at:at+n], in) {
			continue
		}
		if i := len(r.gets) - 1; i >= 0 {
			g := &r.gets[i]
			if g.ref == x.ref && g.page+g.pages == page && g.at+g.n == at {
				g.pages, g.n = g.pages+1, g.n+n
				continue
			}
		}
		r.gets = append(r.gets, get{ref: x.ref, page: page, pages: 1, place: (r.base + int64(at)) / machine.PageSize, skip: in, at: at, n: n})
	}
}

// runGets reads from blobs what was not in memory.
func (m *image) runGets(ctx context.Context, r *read, p []byte) error {
	if len(r.gets) == 1 {
		return m.get(ctx, &r.gets[0], p, r.lends)
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxGets)
	for i := range r.gets {
		g.Go(func() error { return m.get(ctx, &r.gets[i], p, r.lends) })
	}
	return g.Wait()
}

func (m *image) get(ctx context.Context, g *get, p []byte, lend bool) error {
	run := crypt.Run{At: g.page, Pages: g.pages, Place: g.place}
	bulk := g.pages > keptPages && g.n == g.pages*machine.PageSize
	if bulk && !lend {
		return patiently(ctx, func() error { return m.pages.Read(ctx, m.scan, g.ref, run, p[g.at:g.at+g.n]) })
	}
	var b *store.Bytes
	if err := patiently(ctx, func() (err error) {
		b, err = m.pages.Get(ctx, m.scan, g.ref, run)
		return err
	}); err != nil {
		return err
	}
	if bulk {
		g.lent = b
		return nil
	}
	defer b.Release()
	gather(p[g.at:g.at+g.n], b.Parts(), g.skip)
	for i := range g.pages {
		if g.pages <= keptPages || g.n == 0 {
			m.cache.keepPage(pageKey{g.ref.Blob, g.page + i}, b.Parts(), i*machine.PageSize)
		}
	}
	return nil
}
