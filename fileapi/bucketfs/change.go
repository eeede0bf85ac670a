package bucketfs

import (
	"bytes"
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// enter finds or makes what has a name, and counts it as given to the kernel. A file that it
// makes is not in the bucket yet, a directory is.
func (fs *FS) enter(ctx context.Context, x *machine.Make) (n *node, existed bool, err error) {
	if x.Type != machine.TypeFile && x.Type != machine.TypeDir {
		return nil, false, refuse(store.KindInvalid, machine.ReasonSupport, "make "+x.Type.String(), x.Name)
	}
	d, err := fs.directory(x.Dir)
	if err != nil {
		return nil, false, err
	}
	n, err = fs.find(ctx, d, x.Name, believed)
	if err == nil {
		if x.Exclusive || x.Type == machine.TypeDir {
			err = refuse(store.KindExists, machine.ReasonExists, "make", x.Name)
		} else if n.dir {
			err = refuse(store.KindInvalid, machine.ReasonIsDir, "open", x.Name)
		}
		if err != nil {
			fs.Forget(n.no, 1)
		}
		return n, true, err
	}
	if !absent(err) {
		return nil, false, err
	}
	if err := newName(x.Name); err != nil {
		return nil, false, err
	}
	o := &object{mode: x.Mode &^ x.Umask & modeKept, uid: x.UID, gid: x.GID, mtime: time.Now().UnixNano()}
	dir := x.Type == machine.TypeDir
	if dir {
		if err := fs.mark(d, x.Name, o); err != nil {
			return nil, false, err
		}
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n = fs.addLocked(d, x.Name, x.Name, dir, o)
	n.refs++
	n.noteLocked()
	return n, false, nil
}

// mark makes the object that keeps a new directory in being, and its attributes.
func (fs *FS) mark(d *node, part string, o *object) (err error) {
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	key, ok := fs.key(d)
	if !ok {
		return stale(d.no)
	}
	o.tag, err = fs.put(fs.ctx, key+part+"/", bytes.NewReader(nil), o, condition{})
	return err
}

func (fs *FS) made(n *node, existed bool) *machine.Made {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return &machine.Made{Attr: *n.attrLocked(fs.cfg.Group), Existed: existed}
}

// Make makes a directory or an empty file.
func (fs *FS) Make(ctx context.Context, x *machine.Make) (*machine.Made, error) {
	n, existed, err := fs.enter(ctx, x)
	if err != nil {
		return nil, err
	}
	if !existed && !n.dir {
		h := fs.open(n, 0)
		if err = fs.resize(n, 0, false); err == nil {
			err = fs.save(n)
		}
		h.end()
	}
	if err != nil {
		fs.Forget(n.no, 1)
		return nil, err
	}
	return fs.made(n, existed), nil
}

// Link is refused: an object has one key.
func (fs *FS) Link(_ context.Context, x *machine.Link) (*machine.Attr, error) {
	return nil, refuse(store.KindInvalid, machine.ReasonSupport, "make a link", x.Name)
}

// ReadLink is not asked for, as there are no links.
func (fs *FS) ReadLink(_ context.Context, n machine.Ino) (string, error) {
	return "", refuse(store.KindInvalid, machine.ReasonArgument, "read link", n.String())
}

// openedKept is the largest file, in bytes, that can be read on when it was removed.
const openedKept = 64 << 20

// Remove removes a file or an empty directory.
func (fs *FS) Remove(ctx context.Context, x *machine.Remove) (*machine.Removed, error) {
	d, err := fs.directory(x.Dir)
	if err != nil {
		return nil, err
	}
	n, err := fs.find(ctx, d, x.Name, believed)
	if err != nil {
		return nil, err
	}
	defer fs.Forget(n.no, 1)
	if err := replaceable(n, x.Directory, x.Name); err != nil {
		return nil, err
	}
	if err := fs.keepOpened(n); err != nil {
		return nil, err
	}
	n.saving.Lock()
	defer n.saving.Unlock()
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	if err := fs.empty(n, x.Name); err != nil {
		return nil, err
	}
	if err := fs.deleteOf(n); err != nil {
		return nil, err
	}
	fs.mu.Lock()
	fs.removedLocked(n)
	fs.mu.Unlock()
	fs.keepDir(d)
	return &machine.Removed{Ino: n.no}, nil
}

// deleteOf removes the object of a node, if it has one. REQUIRES: fs.moving.
func (fs *FS) deleteOf(n *node) error {
	fs.mu.Lock()
	key, ok := fs.keyLocked(n)
	never := n.tag == ""
	fs.mu.Unlock()
	switch {
	case !ok:
		return stale(n.no)
	case never:
		return nil
	}
	return fs.delete(fs.ctx, key, "")
}

// replaceable checks that a node can go as a directory, or as a file.
func replaceable(n *node, dir bool, name string) error {
	switch {
	case dir && !n.dir:
		return refuse(store.KindInvalid, machine.ReasonNotDir, "remove", name)
	case !dir && n.dir:
		return refuse(store.KindInvalid, machine.ReasonIsDir, "remove", name)
	}
	return nil
}

// keepOpened gets a file that is to be removed to the local disk if somebody has it open.
func (fs *FS) keepOpened(n *node) error {
	fs.mu.Lock()
	keep := n.opens > 0 && !n.local && n.size <= openedKept
	fs.mu.Unlock()
	if !keep {
		return nil
	}
	if err := fs.load(n); err != nil && store.ReasonOf(err) != machine.ReasonStale {
		return err
	}
	return nil
}

// empty checks that a directory has nothing in it but its marker.
func (fs *FS) empty(n *node, name string) error {
	if !n.dir {
		return nil
	}
	key, ok := fs.key(n)
	if !ok {
		return stale(n.no)
	}
	keys, err := fs.below(fs.ctx, key, 2)
	if err != nil {
		return err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	full := len(keys) == 2 || len(keys) == 1 && keys[0] != key
	for _, c := range n.children {
		full = full || c.local
	}
	if full {
		return refuse(store.KindNotEmpty, machine.ReasonNotEmpty, "remove", name)
	}
	return nil
}

// keepDir gives a directory that has lost its last file a marker, if it has none: it would be
// gone. REQUIRES: fs.moving.
func (fs *FS) keepDir(d *node) {
	fs.mu.Lock()
	key, ok := fs.keyLocked(d)
	o := d.object
	fs.mu.Unlock()
	if !ok || d == fs.root || o.tag != "" {
		return
	}
	left, err := fs.below(fs.ctx, key, 1)
	if err == nil && len(left) == 0 {
		o.tag, err = fs.put(fs.ctx, key, bytes.NewReader(nil), &o, condition{})
	}
	if err != nil {
		fs.cfg.Logger.Warn("a directory may have disappeared because its last file was removed", "directory", fs.where(key), "err", err)
		return
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	d.tag = o.tag
}

// SetAttr is chmod, chown, truncate and utimens. What is set of a file that somebody writes
// comes to the bucket with the file.
func (fs *FS) SetAttr(ctx context.Context, x *machine.SetAttr) (*machine.Attr, error) {
	n, err := fs.node(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := fs.usable(ctx, n); err != nil {
		return nil, err
	}
	h := fs.open(n, 0)
	if x.Set&machine.SetSize != 0 {
		if err = replaceable(n, false, x.Ino.String()); err == nil {
			err = fs.wait(ctx, n, func(n *node) error { return fs.resize(n, x.Size, false) })
		}
	}
	if err == nil {
		fs.set(n, x)
		err = fs.keepSet(n)
	}
	h.end()
	if err != nil {
		return nil, err
	}
	return &fs.made(n, true).Attr, nil
}

func (fs *FS) set(n *node, x *machine.SetAttr) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	was := n.object
	if x.Set&machine.SetMode != 0 {
		n.mode = x.Mode & modeKept
	}
	if x.Set&machine.SetUID != 0 {
		n.uid = x.UID
	}
	if x.Set&machine.SetGID != 0 {
		n.gid = x.GID
	}
	if x.Set&machine.SetMtime != 0 {
		n.mtime = x.Mtime
	}
	if x.Set&machine.SetMtimeNow != 0 {
		n.mtime = time.Now().UnixNano()
	}
	n.touched = n.touched || n.mode != was.mode || n.uid != was.uid || n.gid != was.gid || n.mtime != was.mtime
}

// keepSet brings attributes to the bucket, unless a writer will do that.
func (fs *FS) keepSet(n *node) error {
	fs.mu.Lock()
	later := !n.touched && !n.dirty || n.writers > 0
	fs.mu.Unlock()
	switch {
	case later:
		return nil
	case n.dir:
		return fs.saveDir(n)
	}
	return fs.save(n)
}

// saveDir writes a directory's marker. The root of a bucket has none: what is set there lasts
// as long as the mount.
func (fs *FS) saveDir(n *node) error {
	fs.moving.RLock()
	defer fs.moving.RUnlock()
	fs.mu.Lock()
	key, ok := fs.keyLocked(n)
	o := n.object
	n.touched, n.seen = false, time.Time{} // until it is there
	fs.mu.Unlock()
	if !ok || key == "" {
		return nil
	}
	tag, err := fs.put(fs.ctx, key, bytes.NewReader(nil), &o, condition{})
	if err != nil {
		return err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n.tag, n.seen = tag, time.Now()
	n.noteLocked()
	return nil
}

// Xattr says that there are no extended attributes.
func (fs *FS) Xattr(_ context.Context, _ *machine.Caller, n machine.Ino, name string) ([]byte, error) {
	return nil, refuse(store.KindNotFound, machine.ReasonXattr, "read attribute "+name, n.String())
}

// Xattrs lists none.
func (fs *FS) Xattrs(context.Context, *machine.Caller, machine.Ino) (*machine.Xattrs, error) {
	return &machine.Xattrs{}, nil
}

// SetXattr is refused.
func (fs *FS) SetXattr(_ context.Context, x *machine.SetXattr) (*machine.Attr, error) {
	return nil, refuse(store.KindInvalid, machine.ReasonSupport, "set attribute "+x.Name, x.Ino.String())
}

// SpaceAt says that there is no limit, and does not count what is used.
func (fs *FS) SpaceAt(_ context.Context, _, _ machine.Ino) (*machine.Space, error) {
	return &machine.Space{}, nil
}

// Sync has nothing to do: names are in the bucket as soon as they change.
func (fs *FS) Sync(context.Context) error { return nil }
