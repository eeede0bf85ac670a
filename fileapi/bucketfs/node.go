package bucketfs

import (
	"os"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// believed is how long an answer of the bucket counts. What was changed here is known at once.
const believed = time.Second

// node is a file or a directory that the kernel knows, or that leads to one. A file is one
// object: when another client has replaced that, the name has another node, and this one is
// what the kernel believes a removed file to be.
type node struct {
	no  machine.Ino
	dir bool

	// saving is held by who brings a file to the bucket. Then io is held by who writes, alone,
	// and by who needs the bytes to stay as they are.
	saving  sync.Mutex
	io      sync.RWMutex
	content *os.File // all bytes of a file that was written to since it was opened, owned by io

	// The rest is owned by FS.mu.
	parent   *node            // nil: the root, or it has no name any more
	name     string           // in the parent
	part     string           // of the key
	children map[string]*node // of a directory, by name
	moved    uint64           // FS.moves, when it was renamed last
	refs     uint64           // how often the kernel was given it
	opens    int              // how often a file is open
	writers  int              // how often to be written
	object
	seen    time.Time // when the bucket said so
	local   bool      // there is content, so nobody else is asked
	dirty   bool      // the content is newer than the object
	touched bool      // the attributes are
	changes int       // of the bytes, counted
	opened  int       // changes when the kernel opened it last

	missing map[string]time.Time // names that are not in a directory, and since when
	listing *listing
	coming  *coming

	recorded int // bytes of text in the state table
}

// keyLocked returns the key of a node, that of a directory with "/" at the end. Without a way
// to the root there is none.
func (fs *FS) keyLocked(n *node) (key string, ok bool) {
	for ; n != fs.root; n = n.parent {
		if n.parent == nil {
			return "", false
		}
		if n.dir {
			key = n.part + "/" + key
		} else {
			key = n.part + key
		}
	}
	return fs.cfg.Prefix + key, true
}

func (fs *FS) key(n *node) (string, bool) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.keyLocked(n)
}

// movedLocked reports whether a node or one above it was renamed since FS.moves was since. What
// the bucket has said of its key meanwhile counts for nothing, even if that is its key again.
func (n *node) movedLocked(since uint64) bool {
	for ; n != nil; n = n.parent {
		if n.moved > since {
			return true
		}
	}
	return false
}

func (fs *FS) moved(n *node, since uint64) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return n.movedLocked(since)
}

// node returns what has a number.
func (fs *FS) node(no machine.Ino) (*node, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	n := fs.nodes[no]
	if n == nil {
		return nil, stale(no)
	}
	return n, nil
}

func (fs *FS) directory(no machine.Ino) (*node, error) {
	n, err := fs.node(no)
	if err == nil && !n.dir {
		return nil, refuse(store.KindInvalid, machine.ReasonNotDir, "look up", no.String())
	}
	return n, err
}

// addLocked makes a node with a name. Numbers are not used again.
func (fs *FS) addLocked(d *node, name, part string, dir bool, o *object) *node {
	fs.last++
	n := &node{no: fs.last, dir: dir, parent: d, name: name, part: part, object: *o, seen: time.Now()}
	if dir {
		n.children = map[string]*node{}
	}
	fs.nodes[n.no] = n
	fs.attachLocked(n)
	return n
}

// attachLocked gives a node its name, and takes that from whoever has it.
func (fs *FS) attachLocked(n *node) {
	d := n.parent
	was := d.children[n.name]
	d.children[n.name] = n
	delete(d.missing, n.name)
	if was != nil {
		was.parent = nil
		fs.unrecordLocked(was)
		fs.dropLocked(was)
	}
	fs.recordLocked(n)
}

// detachLocked takes the name from a node. Who has it open goes on.
func (fs *FS) detachLocked(n *node) {
	d := n.parent
	if d == nil {
		return
	}
	delete(d.children, n.name)
	n.parent = nil
	fs.unrecordLocked(n)
	fs.dropLocked(n)
	fs.dropLocked(d)
}

// removedLocked notes that what a node is was removed here.
func (fs *FS) removedLocked(n *node) {
	if d := n.parent; d != nil {
		d.changedLocked(note{name: n.name})
		fs.detachLocked(n)
	}
}

// dropLocked forgets a node that nobody needs, and those above that only led to it.
func (fs *FS) dropLocked(n *node) {
	for n != nil && n.refs == 0 && n.opens == 0 && len(n.children) == 0 {
		up := n.parent
		if up != nil {
			delete(up.children, n.name)
			n.parent = nil
		}
		fs.unrecordLocked(n)
		delete(fs.nodes, n.no)
		delete(fs.listed, n)
		n = up
	}
}

// Forget says that the kernel has let go of an inode that it was given so many times.
func (fs *FS) Forget(no machine.Ino, times uint64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if n := fs.nodes[no]; n != nil && n != fs.root {
		n.refs -= min(times, n.refs)
		fs.dropLocked(n)
	}
}

// attrLocked returns what stat tells. A bucket keeps one time.
func (n *node) attrLocked(group *uint32) *machine.Attr {
	a := &machine.Attr{
		Ino: n.no, Type: machine.TypeFile, Mode: n.mode, UID: n.uid, GID: n.gid, Links: 1, Size: uint64(n.size), Mapped: uint64(n.size),
		Mtime: n.mtime, Ctime: n.mtime, Atime: n.mtime, Btime: n.mtime, Parent: n.no, Plain: true,
	}
	if n.dir {
		a.Type, a.Size, a.Mapped = machine.TypeDir, 0, 0
	}
	if group != nil {
		a.GID = *group
		a.Mode |= 0o060
		if n.dir {
			a.Mode |= 0o010
		}
	}
	if n.parent != nil {
		a.Parent = n.parent.no
	} else if n.no != machine.Root {
		a.Links = 0
	}
	return a
}
