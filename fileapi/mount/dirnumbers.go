package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// firstDirs is how many numbers for directories a mount first draws in a region. It then draws twice as many each time.
const firstDirs = 16

// dirNumbers are the inode numbers that a mount has reserved for directories. The lock of leases guards them.
type dirNumbers struct {
	layout machine.Layout
	pools  map[machine.Ino]*dirPool // by region
}

type dirPool struct {
	numbers []machine.Ino
	drew    uint32        // last time
	drawing chan struct{} // closed when more are there; nil: none are being drawn
}

// pool returns the numbers from which a new subdirectory gets its own, and their region.
func (d *dirNumbers) pool(parent *machine.Attr, name string) (*dirPool, machine.Ino) {
	region := d.layout.RegionFor(parent, name)
	if d.pools == nil {
		d.pools = map[machine.Ino]*dirPool{}
	}
	if d.pools[region] == nil {
		d.pools[region] = &dirPool{}
	}
	return d.pools[region], region
}

// reserveDirs is reserveFiles for a subdirectory.
func (fs *FS) reserveDirs(ctx context.Context, x *machine.Make) bool {
	l := &fs.leases
	fs.learnRegions(ctx)
	l.Lock()
	k := l.lentLocked(x.Dir)
	if k == nil {
		l.Unlock()
		return false
	}
	p, region := l.dirs.pool(k.attr, x.Name)
	if drawn := p.drawing; len(p.numbers) > 0 || drawn != nil {
		l.Unlock()
		if drawn != nil {
			select {
			case <-drawn:
			case <-ctx.Done():
			}
		}
		return ctx.Err() == nil
	}
	p.drawing = make(chan struct{})
	count := min(max(2*p.drew, firstDirs), machine.ReservedDirs)
	divided := l.dirs.layout.First != 0
	l.Unlock()
	numbers, err := give(ctx, fs, false, func(ctx context.Context, s machine.SessionID) ([]machine.Ino, error) {
		if divided {
			return fs.rows.ReserveIn(ctx, &machine.ReserveIn{Session: s, Region: region, Count: count})
		}
		r, err := fs.rows.Reserve(ctx, &machine.Reserve{Session: s})
		return r.All(), err
	})
	l.Lock()
	defer l.Unlock()
	close(p.drawing)
	p.drawing = nil
	if err == nil {
		p.numbers, p.drew = numbers, count
	}
	return err == nil
}

// learnRegions asks for the filesystem's regions until it has some. They never change then.
func (fs *FS) learnRegions(ctx context.Context) {
	l := &fs.leases
	l.Lock()
	known := l.dirs.layout.First != 0
	l.Unlock()
	if known {
		return
	}
	if layout, err := fs.rows.Layout(ctx); err == nil { // any number will do meanwhile
		l.Lock()
		defer l.Unlock()
		l.dirs.layout = layout
	}
}
