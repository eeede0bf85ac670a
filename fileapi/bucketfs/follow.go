package bucketfs

import (
	"slices"
	"time"
)

// namesAhead is how many names are asked for ahead when they are looked up in the order of the
// listing, as `ls -l` does: else it would wait for an answer to each.
const namesAhead = 32

// askAheadLocked notes that an entry is looked up, and asks for those behind it if the one before
// it was looked up before.
func (fs *FS) askAheadLocked(prefix string, l *listing, e *entry) {
	at, _ := slices.BinarySearchFunc(l.order, e.cookie, byCookie)
	follows := at == l.looked+1
	l.looked = at
	if !follows {
		l.asked = at + 1
		return
	}
	if l.asked > at+namesAhead/2 {
		return
	}
	from := max(l.asked, at+1)
	l.asked = min(from+namesAhead, len(l.order))
	for _, e := range l.order[from:l.asked] {
		q, now := question{e.part, e.dir || !isAlias(e.name), !e.dir}, time.Now()
		fs.work.Go(func() {
			f, err := fs.answer(fs.ctx, prefix, q)
			fs.mu.Lock()
			defer fs.mu.Unlock()
			if err == nil && f.object != nil {
				e.ahead, e.seen = &f, now
			}
		})
	}
}
