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
// to move. Both ids lead to the same inode. Only a directory that is in use keeps its id, for the
// sake of getcwd(3), ".." and flock(2): see follow.go and opendir.go.
//
// A directory that this host has removed gets an alias too if it is restored from the trash. The
// kernel treats its old node as empty for as long as anything holds on to it.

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
	// Removed says that the kernel has removed it, or renamed another directory over it.
	Removed bool `json:",omitempty"`
	// Foreign says that the kernel got it from a process that kept no record of it. It may be in use,
	// and Parent is 0 until its place is known.
	Foreign bool  `json:",omitempty"`
	Opens   int64 `json:",omitempty"` // not released yet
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
	stateTable *handover.StateTable
	cached     func(node uint64) bool // reports whether the kernel has a node; it does not block

	mu       sync.Mutex
	byNode   map[uint64]*directory
	byPlace  map[place]*directory
	byIno    map[machine.Ino][]*directory // without removed ones; the one that was looked up last comes first
	open     map[*directory]struct{}      // those with Opens
	aliases  uint64                       // how many were made
	recorded int
}

func newDirectories(stateTable *handover.StateTable, cached func(node uint64) bool) *directories {
	return &directories{
		stateTable: stateTable, cached: cached, byNode: make(map[uint64]*directory), byPlace: make(map[place]*directory),
		byIno: make(map[machine.Ino][]*directory), open: make(map[*directory]struct{}),
	}
}

// unmovedLocked returns the node of a directory that is new to the kernel, or where the kernel saw it
// last. It returns nil for any other.
func (t *directories) unmovedLocked(n machine.Ino, parent uint64) *directory {
	all := t.byIno[n]
	switch {
	case len(all) > 0:
		if d := all[0]; d.Parent == parent && !d.Astray && d.move == nil {
			return d
		}
		return nil
	case t.byNode[uint64(n)] != nil: // it was removed
		return t.aliasLocked(n, parent)
	case t.discoverLocked(n, uint64(n)):
		return nil
	}
	return t.addLocked(n, uint64(n))
}

// discoverLocked adds a node of which there is no record if the kernel has it, and reports whether it did.
func (t *directories) discoverLocked(n machine.Ino, node uint64) bool {
	if !t.cached(node) {
		return false
	}
	t.addLocked(n, node).Foreign = true
	return true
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
		if t.byNode[node] == nil && !t.cached(node) {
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
	t.preferLocked(d)
	if d.move != nil { // whether the kernel takes the place is not known yet
		t.recordLocked(d)
	} else {
		t.placeLocked(d, at)
	}
	return d.Node
}

// preferLocked makes a node the one that lookups of its directory get.
func (t *directories) preferLocked(d *directory) {
	all := t.byIno[d.ino]
	i := slices.Index(all, d)
	copy(all[1:], all[:i])
	all[0] = d
}

// isLatestLocked reports whether no other node has taken the place of one.
func (t *directories) isLatestLocked(node uint64) bool {
	d := t.byNode[node]
	return d == nil || !d.Removed && t.byIno[d.ino][0] == d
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
	t.stateTable.Set(d.key(), d.value())
}

// The flags in the record of a directory.
const (
	flagAstray = 1 << iota
	flagRemoved
	flagForeign
)

func (d *Directory) value() handover.Value {
	v := handover.Value{d.Parent, uint64(d.Lookups), 0, uint64(d.Opens)}
	if d.Astray {
		v[2] |= flagAstray
	}
	if d.Removed {
		v[2] |= flagRemoved
	}
	if d.Foreign {
		v[2] |= flagForeign
	}
	return v
}

func recordedDirectory(node uint64, v handover.Value) Directory {
	return Directory{
		Node: node, Parent: v[0], Lookups: int64(v[1]), Opens: int64(v[3]),
		Astray: v[2]&flagAstray != 0, Removed: v[2]&flagRemoved != 0, Foreign: v[2]&flagForeign != 0,
	}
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
func (t *directories) renamed(from, to place, exchange bool, r *machine.Renamed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range slices.Concat(t.byIno[r.Moved], t.byIno[r.Other.Ino]) {
		if d.move != nil {
			d.move.renamed = true
		}
	}
	moved, other := t.byPlace[from], t.byPlace[to]
	delete(t.byPlace, to)
	if moved != nil {
		t.placeLocked(moved, to)
	}
	if other != nil && exchange {
		t.placeLocked(other, from)
	}
}

// removed notes that this host has removed an inode, which need not be a directory.
func (t *directories) removed(n machine.Ino) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range t.byIno[n] {
		d.Removed = true
		t.vacateLocked(d)
		t.recordLocked(d)
	}
	delete(t.byIno, n)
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
	delete(t.open, d)
	t.unlistLocked(d)
	if d.recorded {
		t.recorded--
		t.stateTable.Delete(d.key())
	}
}

func (t *directories) unlistLocked(d *directory) {
	t.byIno[d.ino] = slices.DeleteFunc(t.byIno[d.ino], func(x *directory) bool { return x == d })
	if len(t.byIno[d.ino]) == 0 {
		delete(t.byIno, d.ino)
	}
}

// pass returns what another process needs.
func (t *directories) pass() (all []Directory) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, nodes := range t.byIno { // in their order
		for _, d := range nodes {
			if d.recorded {
				all = append(all, d.Directory)
			}
		}
	}
	for _, d := range t.byNode {
		if d.recorded && d.Removed {
			all = append(all, d.Directory)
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
		if d.Removed {
			t.unlistLocked(d)
		}
		if d.Opens > 0 {
			t.open[d] = struct{}{}
		}
		t.recordLocked(d)
	}
}
