package bucketfs

import (
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// save brings to the bucket what it does not have of a file. On return that is durable. A file
// without a name has no object.
func (fs *FS) save(n *node) error {
	n.saving.Lock()
	defer n.saving.Unlock()
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	return fs.saveLocked(n)
}

// saveLocked is save. REQUIRES: n.saving, and fs.moving to read.
func (fs *FS) saveLocked(n *node) error {
	n.io.RLock()
	defer n.io.RUnlock()
	fs.mu.Lock()
	key, named := fs.keyLocked(n)
	o, dirty, touched := n.object, n.dirty, n.touched
	n.dirty, n.touched = false, false
	fs.mu.Unlock()
	if !named || !dirty && !touched {
		return nil
	}
	var tag string
	var err error
	if dirty {
		tag, err = fs.put(fs.ctx, key, n.content, &o, unchanged(o.tag))
	} else {
		tag, err = fs.copy(fs.ctx, key, key, &o, unchanged(o.tag))
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if err != nil {
		n.dirty, n.touched = n.dirty || dirty, n.touched || touched
		return err
	}
	n.tag, n.seen = tag, time.Now()
	n.noteLocked()
	return nil
}

// load gets the bytes of a file to the local disk, where they can be changed.
func (fs *FS) load(n *node) error {
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	n.io.Lock()
	defer n.io.Unlock()
	if n.content != nil {
		return nil
	}
	f, err := fs.spool()
	if err != nil {
		return err
	}
	fs.mu.Lock()
	key, _ := fs.keyLocked(n)
	size, tag := n.size, n.tag
	fs.mu.Unlock()
	g, ctx := errgroup.WithContext(fs.ctx)
	g.SetLimit(together)
	for off := int64(0); off < size && ctx.Err() == nil; off += putSize {
		g.Go(func() error {
			b := make([]byte, min(putSize, size-off))
			if err := fs.get(ctx, key, tag, b, off); err != nil {
				return err
			}
			_, err := f.WriteAt(b, off)
			return spoolFailed(err)
		})
	}
	if err := g.Wait(); err != nil {
		_ = f.Close()
		return changed(n.no, err)
	}
	fs.keepLocked(n, f)
	return nil
}

// keepLocked gives a file its content. REQUIRES: n.io.
func (fs *FS) keepLocked(n *node, f *os.File) {
	n.content = f
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n.local = true
}

// spool makes a file without a name on the local disk.
func (fs *FS) spool() (*os.File, error) {
	f, err := os.CreateTemp(fs.cfg.Spool, "cairn-mount-")
	if err != nil {
		return nil, spoolFailed(err)
	}
	return f, spoolFailed(os.Remove(f.Name()))
}

// resize cuts a file or lets it end in zeros; with longer, it only does that.
func (fs *FS) resize(n *node, size uint64, longer bool) error {
	if size > machine.MaxSize {
		return refuse(store.KindTooLarge, machine.ReasonSize, "truncate", n.no.String())
	}
	if size > 0 {
		if err := fs.load(n); err != nil {
			return err
		}
	}
	n.io.Lock()
	defer n.io.Unlock()
	if n.content == nil {
		f, err := fs.spool()
		if err != nil {
			return err
		}
		fs.keepLocked(n, f)
	}
	fs.mu.Lock()
	enough := longer && n.size >= int64(size)
	fs.mu.Unlock()
	if enough {
		return nil
	}
	if err := n.content.Truncate(int64(size)); err != nil {
		return spoolFailed(err)
	}
	fs.wrote(n, int64(size))
	return nil
}

// wrote notes that the content of a file was changed, and its size. REQUIRES: n.io.
func (fs *FS) wrote(n *node, size int64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n.size, n.mtime, n.dirty = size, time.Now().UnixNano(), true
	n.changes++
}

// unload ends the content of a file that nobody has open any more. What could not be brought
// to the bucket is lost with it: whoever wanted it there was told.
func (fs *FS) unload(n *node) {
	n.io.Lock()
	defer n.io.Unlock()
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if n.opens > 0 {
		return
	}
	if n.content != nil {
		_ = n.content.Close()
		n.content, n.local = nil, false
	}
	if n.dirty || n.touched {
		n.dirty, n.touched, n.seen = false, false, time.Time{}
		n.changes++
		if d := n.parent; d != nil && n.tag == "" { // somebody else may have the name
			d.listing = nil
			fs.detachLocked(n)
		}
	}
}

// changed tells whoever reads a file that it is another one in the bucket.
func changed(n machine.Ino, err error) error {
	if store.Is(err, store.KindPrecondition) || absent(err) {
		return stale(n)
	}
	return err
}
