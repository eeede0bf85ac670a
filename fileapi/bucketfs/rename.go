package bucketfs

import (
	"context"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

const (
	// mostMoved is how many keys a directory may have to be renamed. With more, mv(1) is told
	// that it has to copy and remove, which it can be stopped in.
	mostMoved = 10000
	movers    = 16 // requests at a time
)

// Rename copies objects and removes them under their old keys: what is broken off in between
// has both.
func (fs *FS) Rename(ctx context.Context, x *machine.Rename) (*machine.Renamed, error) {
	if x.Exchange {
		return nil, refuse(store.KindInvalid, machine.ReasonArgument, "exchange", x.Name)
	}
	from, err := fs.directory(x.Dir)
	if err != nil {
		return nil, err
	}
	to, err := fs.directory(x.ToDir)
	if err != nil {
		return nil, err
	}
	n, err := fs.find(ctx, from, x.Name, believed)
	if err != nil {
		return nil, err
	}
	defer fs.Forget(n.no, 1)
	other, err := fs.find(ctx, to, x.ToName, believed)
	if err == nil {
		defer fs.Forget(other.no, 1)
		err = fs.mayReplace(n, other, x)
	} else if absent(err) {
		err = newName(x.ToName)
	}
	if err != nil || other == n {
		return &machine.Renamed{Moved: n.no}, err
	}
	p := place{to, x.ToName, x.ToName}
	if other != nil {
		p.part = other.part
	}
	if n.dir {
		err = fs.moveDir(n, p)
	} else {
		err = fs.moveFile(n, p, x.NoReplace)
	}
	if err != nil {
		return nil, err
	}
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	fs.keepDir(from)
	return &machine.Renamed{Moved: n.no}, nil
}

// mayReplace checks whether a node may take the place of another.
func (fs *FS) mayReplace(n, other *node, x *machine.Rename) error {
	if x.NoReplace {
		return refuse(store.KindExists, machine.ReasonExists, "rename", x.ToName)
	}
	if err := replaceable(other, n.dir, x.ToName); err != nil || n == other {
		return err
	}
	if err := fs.keepOpened(other); err != nil {
		return err
	}
	return fs.empty(other, x.ToName)
}

// place is where something goes.
type place struct {
	dir        *node
	name, part string
}

// keysLocked returns the key of a node and the one that it gets.
func (fs *FS) keysLocked(n *node, p place) (old, key string, err error) {
	old, ok := fs.keyLocked(n)
	key, there := fs.keyLocked(p.dir)
	if !ok || !there {
		return "", "", stale(n.no)
	}
	key += p.part
	if n.dir {
		key += "/"
	}
	return old, key, nil
}

// moveFile gives a file another key.
func (fs *FS) moveFile(n *node, p place, exclusive bool) error {
	n.saving.Lock()
	defer n.saving.Unlock()
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	if err := fs.saveLocked(n); err != nil {
		return err
	}
	n.io.RLock() // who loads the file needs the key to stay
	defer n.io.RUnlock()
	fs.mu.Lock()
	old, key, err := fs.keysLocked(n, p)
	o := n.object
	fs.mu.Unlock()
	if err != nil {
		return err
	}
	c := condition{}
	if exclusive {
		c = unchanged("")
	}
	tag, err := fs.copy(fs.ctx, old, key, &o, c)
	if err != nil {
		return changed(n.no, err)
	}
	fs.mu.Lock()
	n.tag, n.seen = tag, time.Now()
	fs.moveLocked(n, p)
	fs.mu.Unlock()
	return fs.delete(fs.ctx, old, o.tag)
}

// moveLocked gives a node another name.
func (fs *FS) moveLocked(n *node, p place) {
	fs.removedLocked(n)
	n.parent, n.name, n.part = p.dir, p.name, p.part
	fs.moves++
	n.moved = fs.moves
	fs.attachLocked(n)
	n.noteLocked()
}

// moveDir gives all keys below a directory another beginning. Nothing is written or removed
// meanwhile.
func (fs *FS) moveDir(n *node, p place) error {
	fs.moving.Lock()
	defer fs.moving.Unlock()
	fs.mu.Lock()
	old, key, err := fs.keysLocked(n, p)
	fs.mu.Unlock()
	if err != nil {
		return err
	}
	if strings.HasPrefix(key, old) {
		return refuse(store.KindInvalid, machine.ReasonLoop, "rename", p.name)
	}
	keys, err := fs.below(fs.ctx, old, fs.mostMoved+1)
	if err != nil {
		return err
	}
	if len(keys) > fs.mostMoved {
		return refuse(store.KindInvalid, mount.ReasonDevice, "rename", fs.where(old))
	}
	var mu sync.Mutex
	tags := map[string]copied{}
	if err := fs.each(keys, func(ctx context.Context, k string) error {
		t, err := fs.copyAsIs(ctx, k, key+k[len(old):])
		mu.Lock()
		defer mu.Unlock()
		tags[k] = t
		return err
	}); err != nil {
		return err
	}
	fs.mu.Lock()
	n.retagLocked(old, tags)
	fs.moveLocked(n, p)
	fs.mu.Unlock()
	return fs.each(keys, func(ctx context.Context, k string) error {
		if tags[k].from == "" {
			return nil
		}
		return fs.delete(ctx, k, tags[k].from)
	})
}

// each runs f for all keys, some at a time, until one fails.
func (fs *FS) each(keys []string, f func(ctx context.Context, key string) error) error {
	g, ctx := errgroup.WithContext(fs.ctx)
	g.SetLimit(movers)
	for _, k := range keys {
		g.Go(func() error { return f(ctx, k) })
	}
	return g.Wait()
}

// copied are the tags of an object and of its copy. One that is gone has none.
type copied struct{ from, to string }

// copyAsIs copies an object with all that belongs to it.
func (fs *FS) copyAsIs(ctx context.Context, from, to string) (t copied, err error) {
	o, err := fs.head(ctx, from, isDirKey(from))
	if o == nil || err != nil {
		return t, err
	}
	t.from = o.tag
	t.to, err = fs.copy(ctx, from, to, o, condition{})
	return t, err
}

// retagLocked gives the nodes below one the tags of the copies that they are now. key is where
// the node is in the tags.
func (n *node) retagLocked(key string, tags map[string]copied) {
	if t, ok := tags[key]; ok {
		n.tag = t.to
	}
	for _, c := range n.children {
		k := key + c.part
		if c.dir {
			k += "/"
		}
		c.retagLocked(k, tags)
	}
}
