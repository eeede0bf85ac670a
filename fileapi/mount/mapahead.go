package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// maxSkipped is how many inode numbers a program may skip and still count as reading in order.
const maxSkipped = 8

// mapAhead fetches the maps of a leased file and of the small files after it with one query, if a
// program reads the files of a directory in order. It returns the file's first map, or nil.
func (fs *FS) mapAhead(ctx context.Context, n machine.Ino) *machine.Map {
	tickets := fs.leases.unmappedFrom(n)
	if len(tickets) < 2 {
		return nil
	}
	files := make([]machine.Ino, len(tickets))
	for i, t := range tickets {
		files[i] = t.n
	}
	maps, err := look(ctx, fs, fs.behind.count(), func(ctx context.Context) ([]machine.Map, error) { return fs.rows.FirstMaps(ctx, files) })
	if err != nil || len(maps) == 0 || len(maps) > len(files) {
		if store.Is(err, store.KindDenied) {
			fs.leases.mapSingly()
		}
		return nil // the query for the file alone reports what is wrong
	}
	for i, m := range maps {
		tickets[i].learn(m.Bytes(), func(k *known) { k.remap(stretch{0, &m}) })
	}
	fs.leases.mappedUpTo(files[len(maps)-1])
	return &maps[0]
}

// unmappedFrom notes that a file's first map is needed. If the last such file came just before it,
// it returns tickets for it and for the small files that follow.
func (l *leases) unmappedFrom(n machine.Ino) (tickets []ticket) {
	l.Lock()
	defer l.Unlock()
	last := l.lastMapped
	if n <= last && last-n < machine.MaxFirstMaps {
		return nil // its map may be on the way
	}
	l.lastMapped = n
	if l.singleMaps || n < last || n-last > maxSkipped || !l.trustedLocked() {
		return nil
	}
	for next := n; next < n+machine.MaxFirstMaps; next++ {
		k := l.atLocked(next)
		if k != nil && k.granted && l.busy[next] == 0 && k.maps == nil && isSmallFile(k.attr) {
			tickets = append(tickets, l.ticketLocked(next, k))
			l.lastMapped = next
		} else if next == n {
			return nil
		}
	}
	return tickets
}

func isSmallFile(a *machine.Attr) bool {
	return a != nil && a.Type == machine.TypeFile && a.Size > 0 && a.Size <= machine.ChunkSize
}

func (l *leases) mappedUpTo(n machine.Ino) {
	l.Lock()
	defer l.Unlock()
	l.lastMapped = n
}

// mapSingly stops [FS.mapAhead] for this session.
func (l *leases) mapSingly() {
	l.Lock()
	defer l.Unlock()
	l.singleMaps = true
}
