package fusefs

import (
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
)

// The kernel has each directory under one name. When a lookup finds it under another parent, the kernel
// moves it there, but only if no rename is in progress on the mount. Otherwise the call fails with
// ESTALE, and a rename is in its own way however often it is retried.
//
// So a directory that another host has moved gets a new node id, an alias, and the kernel has nothing
// to move. Both ids lead to the same inode. Only a directory in which a process works keeps its id,
// for the sake of getcwd(3): see follow.go.

const (
	// aliasBits marks an alias; no inode number has this pattern in the bits of aliasMask. The low bits,
	// which are zero in the number of a directory, tell its aliases apart.
	aliasBits = 1 << 62
	aliasMask = 3 << 62
	// maxRecorded bounds how many directories are passed on to another process.
	maxRecorded = 1 << 18
)

func isAlias(node uint64) bool { return node&aliasMask == aliasBits }

// aliased returns the directory of an alias.
func aliased(node uint64) machine.Ino { return machine.Ino(node &^ aliasMask).Home() }

// place is a name in a directory, which is given by its node id.
type place struct {
	parent uint64
	name   string
}

// Directory is a node id of a directory that the kernel has.
type Directory struct {
	Node, Parent uint64
	Lookups      int64 // not forgotten yet
	// Astray says that the kernel may have it under another parent.
	Astray bool
}

type directory struct {
	Directory
	ino      machine.Ino
	name     string // "" if another process told it to the kernel
	recorded bool
	move     *move // nil: none is in progress
}

func (d *directory) place() place { return place{d.Parent, d.name} }

func (d *directory) key() handover.Key { return handover.Key{Kind: recordDirectory, A: d.Node} }

// directories is where the kernel has which directories, except for the root and those of snapshots.
type directories struct {
	ledger *handover.Ledger

	mu       sync.Mutex
	byNode   map[uint64]*directory
	byPlace  map[place]*directory
	byIno    map[machine.Ino][]*directory // the one that was looked up last comes first
	aliases  uint64                       // how many were made
	recorded int
}

func newDirectories(ledger *handover.Ledger) *directories {
	return &directories{
		ledger: ledger, byNode: make(map[uint64]*directory), byPlace: make(map[place]*directory),
		byIno: make(map[machine.Ino][]*directory),
	}
}

// unmovedLocked returns the node of a directory that is new to the kernel, or where the kernel saw it
// last. It returns nil for any other.
func (t *directories) unmovedLocked(n machine.Ino, parent uint64) *directory {
	all := t.byIno[n]
	if len(all) == 0 {
		return t.addLocked(n, uint64(n))
	}
	if d := all[0]; d.Parent == parent && !d.Astray && d.move == nil {
		return d
	}
	return nil
}

// aliasLocked returns a node of a directory that the kernel has under the parent or not at all.
func (t *directories) aliasLocked(n machine.Ino, parent uint64) *directory {
	for _, d := range t.byIno[n] {
		if d.Parent == parent && !d.Astray && d.move == nil {
			return d
		}
	}
	for {
		t.aliases++
		serial := machine.Ino(t.aliases)
		node := aliasBits | uint64(n) | uint64(serial-serial.Home())
		if t.byNode[node] == nil {
			return t.addLocked(n, node)
		}
	}
}

func (t *directories) addLocked(n machine.Ino, node uint64) *directory {
	d := &directory{Directory: Directory{Node: node}, ino: n, recorded: t.recorded < maxRecorded}
	if d.recorded {
		t.recorded++
	}
	t.byNode[node] = d
	t.byIno[n] = append(t.byIno[n], d)
	return d
}

// enterLocked counts a reply that gives the kernel a node, and returns its id.
func (t *directories) enterLocked(d *directory, at place) uint64 {
	d.Lookups++
	all := t.byIno[d.ino]
	i := slices.Index(all, d)
	copy(all[1:], all[:i])
	all[0] = d
	if d.move != nil { // whether the kernel takes the place is not known yet
		t.recordLocked(d)
	} else {
		t.placeLocked(d, at)
	}
	return d.Node
}

func (t *directories) placeLocked(d *directory, at place) {
	t.vacateLocked(d)
	d.Parent, d.name = at.parent, at.name
	t.byPlace[at] = d
	t.recordLocked(d)
}

func (t *directories) vacateLocked(d *directory) {
	if t.byPlace[d.place()] == d {
		delete(t.byPlace, d.place())
	}
}

func (t *directories) recordLocked(d *directory) {
	if !d.recorded {
		return
	}
	v := handover.Value{d.Parent, uint64(d.Lookups)}
	if d.Astray {
		v[2] = 1
	}
	t.ledger.Set(d.key(), v)
}

// latest returns the node id under which the kernel looked up a directory last.
func (t *directories) latest(n machine.Ino) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if all := t.byIno[n]; len(all) > 0 {
		return all[0].Node
	}
	return uint64(n)
}

// again counts a reply that gives the kernel a node without a place, and returns its id.
func (t *directories) again(node uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d := t.byNode[node]; d != nil {
		d.Lookups++
		t.recordLocked(d)
	}
	return node
}

// listed returns the node for an entry of a listing, or 0 if the kernel is to look it up.
func (t *directories) listed(n machine.Ino, at place) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.unmovedLocked(n, at.parent)
	if d == nil {
		return 0
	}
	return t.enterLocked(d, at)
}

// renamed does what the kernel does after a rename of this host.
func (t *directories) renamed(from, to place, exchange bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	moved, other := t.byPlace[from], t.byPlace[to]
	delete(t.byPlace, to)
	if moved != nil {
		t.placeLocked(moved, to)
	}
	if other != nil && exchange {
		t.placeLocked(other, from)
	}
}

// vacate notes that a lookup has found something other than a directory at a place.
func (t *directories) vacate(at place) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byPlace, at)
}

// forget takes back lookups of a node.
func (t *directories) forget(node, times uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.byNode[node]
	if d == nil {
		return
	}
	d.Lookups -= int64(times)
	if d.Lookups > 0 {
		t.recordLocked(d)
		return
	}
	t.vacateLocked(d)
	delete(t.byNode, node)
	t.byIno[d.ino] = slices.DeleteFunc(t.byIno[d.ino], func(x *directory) bool { return x == d })
	if len(t.byIno[d.ino]) == 0 {
		delete(t.byIno, d.ino)
	}
	if d.recorded {
		t.recorded--
		t.ledger.Delete(d.key())
	}
}

// pass returns what another process needs.
func (t *directories) pass() (all []Directory) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, nodes := range t.byIno {
		for _, d := range nodes {
			if d.recorded {
				all = append(all, d.Directory)
			}
		}
	}
	return all
}

// inherit takes over from another process.
func (t *directories) inherit(all []Directory) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, x := range all {
		d := t.addLocked(aliased(x.Node), x.Node)
		d.Directory = x
		t.recordLocked(d)
	}
}
