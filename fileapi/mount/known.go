package mount

import "github.com/cairn-storage/cairn/fileapi/machine"

// known is what a mount remembers of an inode on which it has a lease. Whoever misses
// something asks the machine.
type known struct {
	granted bool   // else the lease was asked for
	used    uint64 // when it last was, by leases.uses
	changes uint64 // commands of this mount that changed the inode and have ended

	thread uint32 // asked for attributes last
	asked  int    // how often it did, one after the other; provenBy: see taken
	shown  bool   // a kernel believes the attributes for a while
	pages  bool   // what a kernel has of the file was read under the lease
	attr   *machine.Attr
	xattrs *machine.Xattrs
	maps   []stretch        // of a file
	ahead  bool             // its first map was asked for before anybody read it
	names  map[string]named // of a directory
	whole  bool             // names has all of them
	large  bool             // it has too many entries to know them all
	list   *machine.Entries // the entries from the first on, without attributes

	// See lent.go.
	lent     bool            // nobody else sees the directory, or changes it
	home     *known          // the directory in which it was made since that was lent; nil: the lease is its own
	gone     bool            // it is not known any more
	files    machine.Numbers // reserved for the next files that are made in the directory
	drew     uint32          // how many were reserved last
	drawing  chan struct{}   // closed when the numbers that are being drawn are there; nil: none are
	creation *promise        // by which it was made; nil: it has a lease of its own
	stale    bool            // nothing is known, and the lease is to be given back: see discard
	made     int             // changes of its names that the machine was asked for

	next  *machine.Attr // the newest that commands under way have returned
	blind bool          // one of them did not, or began without the lease
}

// taken notes that a thread asks for attributes, and reports whether the kernel has surely taken
// some that were given under the lease: a thread goes on only when that is done.
func (k *known) taken(thread uint32) bool {
	if k.asked == provenBy {
		return true
	}
	if thread == 0 { // of a container that this process does not see into
		return false
	}
	if thread != k.thread {
		k.thread, k.asked = thread, 0
	}
	k.asked++
	return k.asked == provenBy
}

// named is what has a name.
type named struct {
	no     machine.Ino // 0: nothing
	busy   int         // commands of this mount that concern the name
	unsure bool
	single bool // when it was looked up, it had no other name and was no directory
}

// singly returns what a lookup has found.
func singly(a *machine.Attr) named {
	return named{no: a.Ino, single: a.Type != machine.TypeDir && a.Links == 1}
}

// maxMaps is how many stretches of a file are remembered.
const maxMaps = 64

// stretch is a part of a file from an offset on.
type stretch struct {
	from uint64
	*machine.Map
}

// parts say what a command may change of an inode, beside its attributes. Names are seen to
// one by one.
type parts uint8

const (
	data     parts = 1 << iota // a file's bytes, or where they are
	newXattr                   // an extended attribute may be there that was not
)

// forget drops what can change.
func (k *known) forget(p parts) {
	k.attr, k.list = nil, nil
	if p&data != 0 {
		k.maps, k.ahead = nil, false
	}
	if p&newXattr != 0 || k.xattrs != nil && len(k.xattrs.List) > 0 {
		k.xattrs = nil
	}
}

// is remembers attributes, and whether there are extended ones. What has no name any more
// ends without a recall, so nothing is remembered of that.
func (k *known) is(a *machine.Attr) {
	if a.Links == 0 {
		k.attr = nil
		return
	}
	if k.attr = a; a.Plain {
		k.xattrs = &machine.Xattrs{}
	}
}

// lookup returns what has a name, if that is known. Of a name that none can have, the machine
// says more than that it is not there.
func (k *known) lookup(name string) (n machine.Ino, ok bool) {
	x, ok := k.names[name]
	if !ok {
		return 0, k.whole && len(name) <= machine.MaxName
	}
	return x.no, x.busy == 0 && !x.unsure
}

func (k *known) name(name string, x named) {
	if k.names == nil {
		k.names = make(map[string]named)
	}
	k.names[name] = x
}

// mapped returns a map that has the byte at off, nil if there is none.
func (k *known) mapped(off uint64) *machine.Map {
	for _, s := range k.maps {
		if s.from <= off && off < s.Next {
			return s.Map
		}
	}
	return nil
}

// remap remembers a map, in the place of the oldest if there are many.
func (k *known) remap(s stretch) {
	if len(k.maps) == maxMaps {
		k.maps = k.maps[1:]
	}
	k.maps = append(k.maps, s)
}

// enter remembers a page of a directory; first says that it would have all of a small one.
func (k *known) enter(e *machine.Entries, first bool) {
	if !first || !e.End {
		k.large = k.large || first
		for _, x := range e.List {
			k.name(x.Name, named{no: x.Ino})
		}
		return
	}
	k.large = false
	k.list, k.names, k.whole = &machine.Entries{End: true}, make(map[string]named, len(e.List)), true
	for _, x := range e.List {
		x.Attr = nil
		k.list.List = append(k.list.List, x)
		k.names[x.Name] = named{no: x.Ino}
	}
}

// entries returns a page of the directory, nil if it is not known.
func (k *known) entries(after uint64, most int) *machine.Entries {
	if k.list == nil {
		return nil
	}
	l := k.list.List
	for len(l) > 0 && l[0].Cookie <= after {
		l = l[1:]
	}
	end := len(l) <= most
	return &machine.Entries{List: append([]machine.Entry(nil), l[:min(len(l), most)]...), End: end}
}
