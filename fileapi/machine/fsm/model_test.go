package fsm

import (
	"flag"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// node is an inode of the model: what POSIX says, on plain maps. Its functions
// return the reason for which an operation is refused, "" if it is not.
type node struct {
	ino      machine.Ino
	typ      machine.Type
	mode     uint16
	uid, gid uint32
	links    uint32
	target   string
	entries  map[string]*node
	parent   *node
	mtime    int64
	ctime    int64
}

// user is one of the model's users. Number 0 may do anything.
type user struct {
	uid    uint32
	groups []uint32 // the first is his own
}

var users = []user{{0, []uint32{0}}, {1, []uint32{1}}, {2, []uint32{2, 1}}}

func (u *user) in(g uint32) bool { return slices.Contains(u.groups, g) }

func (u *user) may(n *node, want uint16) bool {
	if u.uid == 0 {
		return true
	}
	switch {
	case n.uid == u.uid:
		return n.mode>>6&want == want
	case u.in(n.gid):
		return n.mode>>3&want == want
	}
	return n.mode&want == want
}

func (u *user) mayRemove(dir, n *node) bool {
	return dir.mode&0o1000 == 0 || u.uid == 0 || u.uid == dir.uid || u.uid == n.uid
}

// find looks a name up for somebody who wants to change the directory.
func (u *user) find(dir *node, name string) (*node, string) {
	switch {
	case dir.typ != machine.TypeDir:
		return nil, machine.ReasonNotDir
	case !u.may(dir, 1):
		return nil, machine.ReasonAccess
	}
	return dir.entries[name], ""
}

func (u *user) make(dir *node, name string, n *node) string {
	old, why := u.find(dir, name)
	switch {
	case why != "":
		return why
	case old != nil:
		return machine.ReasonExists
	case !u.may(dir, 2):
		return machine.ReasonAccess
	case (n.typ == machine.TypeChar || n.typ == machine.TypeBlock) && u.uid != 0:
		return machine.ReasonOwner
	}
	n.uid, n.gid, n.links, n.parent = u.uid, u.groups[0], 1, dir
	if n.typ == machine.TypeSymlink {
		n.mode = 0o777
	}
	if n.typ == machine.TypeDir {
		n.links, n.entries = 2, map[string]*node{}
		n.mode &= 0o1777
		dir.links++
	}
	if dir.mode&0o2000 != 0 {
		n.gid = dir.gid
		if n.typ == machine.TypeDir {
			n.mode |= 0o2000
		} else if n.mode&0o2010 == 0o2010 && u.uid != 0 && !u.in(n.gid) {
			n.mode &^= 0o2000
		}
	}
	dir.entries[name] = n
	return ""
}

func (u *user) link(n, dir *node, name string) string {
	old, why := u.find(dir, name)
	switch {
	case why != "":
		return why
	case old != nil:
		return machine.ReasonExists
	case n.typ == machine.TypeDir:
		return machine.ReasonOwner
	case !u.may(dir, 2):
		return machine.ReasonAccess
	}
	n.links++
	dir.entries[name] = n
	return ""
}

func (u *user) remove(dir *node, name string, directory bool) string {
	n, why := u.find(dir, name)
	switch {
	case why != "":
		return why
	case n == nil:
		return machine.ReasonName
	case !u.may(dir, 2):
		return machine.ReasonAccess
	case !u.mayRemove(dir, n):
		return machine.ReasonOwner
	}
	if why := n.replaceable(directory); why != "" {
		return why
	}
	dir.drop(name)
	return ""
}

func (n *node) replaceable(directory bool) string {
	switch {
	case directory && n.typ != machine.TypeDir:
		return machine.ReasonNotDir
	case !directory && n.typ == machine.TypeDir:
		return machine.ReasonIsDir
	case len(n.entries) > 0:
		return machine.ReasonNotEmpty
	}
	return ""
}

func (n *node) drop(name string) {
	x := n.entries[name]
	delete(n.entries, name)
	if x.links--; x.typ == machine.TypeDir {
		x.links = 0
		n.links--
	}
}

func (n *node) below(x *node) bool {
	for ; ; n = n.parent {
		if n == x || n.parent == n {
			return n == x
		}
	}
}

func (u *user) rename(from *node, name string, to *node, toName string, noReplace, exchange bool) string {
	n, why := u.find(from, name)
	if why == "" && n == nil {
		why = machine.ReasonName
	}
	if why != "" {
		return why
	}
	old, why := u.find(to, toName)
	switch {
	case why != "":
		return why
	case old == nil && exchange:
		return machine.ReasonName
	case old != nil && noReplace:
		return machine.ReasonExists
	case old == n:
		return ""
	case !u.may(from, 2):
		return machine.ReasonAccess
	case !u.mayRemove(from, n):
		return machine.ReasonOwner
	case !u.may(to, 2):
		return machine.ReasonAccess
	case old != nil && !u.mayRemove(to, old):
		return machine.ReasonOwner
	}
	if why := u.move(n, from, to); why != "" {
		return why
	}
	if exchange {
		if why := u.move(old, to, from); why != "" {
			return why
		}
	} else if old != nil {
		if why := old.replaceable(n.typ == machine.TypeDir); why != "" {
			return why
		}
		to.drop(toName)
	}
	delete(from.entries, name)
	to.entries[toName] = n
	n.arrive(from, to)
	if exchange {
		from.entries[name] = old
		old.arrive(to, from)
	}
	return ""
}

// move tells why a directory may not go from one to another.
func (u *user) move(n, from, to *node) string {
	switch {
	case n.typ != machine.TypeDir || from == to:
		return ""
	case to.below(n):
		return machine.ReasonLoop
	case !u.may(n, 2):
		return machine.ReasonAccess
	}
	return ""
}

func (n *node) arrive(from, to *node) {
	if n.typ == machine.TypeDir {
		from.links--
		to.links++
		n.parent = to
	}
}

func (u *user) chmod(n *node, mode uint16) string {
	if u.uid != 0 && u.uid != n.uid {
		return machine.ReasonOwner
	}
	if u.uid != 0 && !u.in(n.gid) {
		mode &^= 0o2000
	}
	n.mode = mode
	return ""
}

func (u *user) chown(n *node, uid, gid uint32) string {
	if u.uid != 0 && (u.uid != n.uid || uid != n.uid || gid != n.gid && !u.in(gid)) {
		return machine.ReasonOwner
	}
	if n.typ != machine.TypeDir {
		n.mode &^= 0o4000
		if n.mode&0o010 != 0 || u.uid != 0 && !u.in(n.gid) {
			n.mode &^= 0o2000
		}
	}
	n.uid, n.gid = uid, gid
	return ""
}

// model runs operations on the machine and on nodes side by side.
type model struct {
	*env
	root  *node
	nodes []*node          // all that have a name
	past  map[string]*node // the roots of snapshots, copied when these were taken
	trash []removed        // nil: there is none
}

// TestModel runs random operations of several users.
func TestModel(t *testing.T) {
	setRapid(t, "150", "100")
	rapid.Check(t, func(t *rapid.T) {
		m := &model{env: newEnvInAnyLayout(t), past: map[string]*node{}}
		m.root = &node{ino: machine.Root, typ: machine.TypeDir, mode: 0o777, links: 2, entries: map[string]*node{}}
		m.root.parent = m.root
		if rapid.Bool().Draw(t, "trash") {
			m.setTrash(testKeep)
			m.trash = []removed{}
		}
		m.s.LoseReplies(rapid.IntRange(0, 20).Draw(t, "lost replies"))
		t.Repeat(map[string]func(*rapid.T){
			"make": m.make, "make more": m.make, "link": m.link, "remove": m.remove, "rename": m.rename, "rename more": m.rename,
			"chmod": m.chmod, "chown": m.chown, "snapshot": m.snapshot, "delete snapshot": m.forget, "restore": m.restore,
			"": m.check,
		})
		m.audit()
	})
}

// setRapid sets how much a test does, unless the command line says it.
func setRapid(t *testing.T, checks, steps string) {
	given := map[string]bool{}
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })
	for name, value := range map[string]string{"rapid.checks": checks, "rapid.steps": steps} {
		if !given[name] {
			require.NoError(t, flag.Lookup(name).Value.Set(value))
		}
	}
}

func (m *model) user(t *rapid.T) (*user, machine.Caller) {
	u := rapid.SampledFrom(users).Draw(t, "user")
	return &u, machine.Caller{Session: m.first, UID: u.uid, GID: u.groups[0], Groups: u.groups[1:]}
}

func (m *model) any(t *rapid.T, what string) *node {
	return rapid.SampledFrom(append([]*node{m.root}, m.nodes...)).Draw(t, what)
}

// dir draws a directory, and seldom something else.
func (m *model) dir(t *rapid.T, what string) *node {
	n := m.any(t, what)
	if n.typ != machine.TypeDir && rapid.IntRange(0, 9).Draw(t, "no directory") > 0 {
		return m.root
	}
	return n
}

func name(t *rapid.T, what string) string {
	return rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, what)
}

func mode(t *rapid.T) uint16 {
	return rapid.SampledFrom([]uint16{0o777, 0o777, 0o755, 0o1777, 0o2777, 0o2775, 0o6755, 0o700, 0o070, 0o007, 0o500, 0o300, 0}).Draw(t, "mode")
}

// agree checks that machine and model refuse for the same reason.
func (m *model) agree(t *rapid.T, want string, err error) bool {
	require.Equal(t, want, store.ReasonOf(err), "%v", err)
	if want == "" {
		require.NoError(t, err)
	}
	return want == ""
}

func (m *model) make(t *rapid.T) {
	u, who := m.user(t)
	dir, name := m.dir(t, "dir"), name(t, "name")
	n := &node{typ: rapid.SampledFrom([]machine.Type{machine.TypeFile, machine.TypeDir, machine.TypeDir, machine.TypeDir, machine.TypeSymlink, machine.TypeFIFO, machine.TypeChar}).Draw(t, "type"), mode: mode(t)}
	if n.typ == machine.TypeSymlink {
		n.target = "to"
	}
	got, err := m.c.Make(ctx, &machine.Make{Caller: who, Dir: dir.ino, Name: name, Type: n.typ, Mode: n.mode, Target: n.target, Exclusive: true})
	if m.agree(t, u.make(dir, name, n), err) {
		n.ino = got.Ino
		m.nodes = append(m.nodes, n)
		m.changed(n, dir)
		n.mtime, n.ctime = m.clock(), m.clock()
	}
}

// changed sets the times that POSIX wants: those of the directories whose entries
// changed, and the status change of the inode.
func (m *model) changed(n *node, dirs ...*node) {
	if n != nil {
		n.ctime = m.clock()
	}
	for _, d := range dirs {
		d.mtime, d.ctime = m.clock(), m.clock()
	}
}

func (m *model) clock() int64 { return m.probe.at.Std().UnixNano() }

func (m *model) link(t *rapid.T) {
	u, who := m.user(t)
	n, dir, name := m.any(t, "inode"), m.dir(t, "dir"), name(t, "name")
	_, err := m.c.Link(ctx, &machine.Link{Caller: who, Ino: n.ino, Dir: dir.ino, Name: name})
	if m.agree(t, u.link(n, dir, name), err) {
		m.changed(n, dir)
	}
}

func (m *model) remove(t *rapid.T) {
	u, who := m.user(t)
	dir, name, rmdir := m.dir(t, "dir"), name(t, "name"), rapid.Bool().Draw(t, "rmdir")
	n := dir.entries[name]
	got, err := m.c.Remove(ctx, &machine.Remove{Caller: who, Dir: dir.ino, Name: name, Directory: rmdir})
	if m.agree(t, u.remove(dir, name, rmdir), err) {
		require.Equal(t, &machine.Removed{Ino: n.ino, Links: n.links}, got)
		m.changed(n, dir)
		m.removed(n, dir, name)
	}
}

func (m *model) rename(t *rapid.T) {
	u, who := m.user(t)
	from, to, name, toName := m.dir(t, "from"), m.dir(t, "to"), name(t, "name"), name(t, "new name")
	noReplace, exchange := rapid.IntRange(0, 4).Draw(t, "no replace") == 0, rapid.IntRange(0, 4).Draw(t, "exchange") == 0
	x := &machine.Rename{Caller: who, Dir: from.ino, Name: name, ToDir: to.ino, ToName: toName, NoReplace: noReplace, Exchange: exchange}
	if noReplace && exchange {
		_, err := m.c.Rename(ctx, x)
		requireFails(t, err, store.KindInvalid, machine.ReasonArgument)
		return
	}
	n, old := from.entries[name], to.entries[toName]
	_, err := m.c.Rename(ctx, x)
	if m.agree(t, u.rename(from, name, to, toName, noReplace, exchange), err) && n != old {
		m.changed(n, from, to)
		m.changed(old)
		m.removed(old, to, toName)
	}
}

func (m *model) chmod(t *rapid.T) {
	u, who := m.user(t)
	n, mode := m.any(t, "inode"), mode(t)
	if n.typ == machine.TypeSymlink {
		return // Linux has no modes of links
	}
	_, err := m.c.SetAttr(ctx, &machine.SetAttr{Caller: who, Ino: n.ino, Set: machine.SetMode, Mode: mode})
	if m.agree(t, u.chmod(n, mode), err) {
		m.changed(n)
	}
}

func (m *model) chown(t *rapid.T) {
	u, who := m.user(t)
	n := m.any(t, "inode")
	uid, gid := rapid.Uint32Range(0, 2).Draw(t, "uid"), rapid.Uint32Range(0, 2).Draw(t, "gid")
	_, err := m.c.SetAttr(ctx, &machine.SetAttr{Caller: who, Ino: n.ino, Set: machine.SetUID | machine.SetGID, UID: uid, GID: gid})
	if m.agree(t, u.chown(n, uid, gid), err) {
		m.changed(n)
	}
}

// check compares the whole tree.
func (m *model) check(t *rapid.T) {
	m.nodes = slices.DeleteFunc(m.nodes, func(n *node) bool {
		if n.links == 0 && m.trash == nil {
			m.freeOrphans()
			_, err := m.c.Attr(ctx, n.ino)
			requireFails(t, err, store.KindNotFound, machine.ReasonStale)
		}
		return n.links == 0
	})
	m.compare(t, m.root)
	if name := anySnapshot(t, m.past); name != "" {
		m.comparePast(t, m.past[name], m.in(name))
	}
}

func (m *model) compare(t *rapid.T, n *node) {
	a := m.attr(n.ino)
	require.Equal(t, []any{n.typ, n.mode, n.uid, n.gid, n.links, n.target}, []any{a.Type, a.Mode, a.UID, a.GID, a.Links, a.Target}, "%v", n.ino)
	if n.ctime != 0 {
		require.Equal(t, n.ctime, a.Ctime)
	}
	if n.mtime != 0 {
		require.Equal(t, n.mtime, a.Mtime)
	}
	if n.typ != machine.TypeDir {
		return
	}
	require.Equal(t, n.parent.ino, a.Parent)
	l, err := m.c.Entries(ctx, n.ino, 0, 100, true)
	require.NoError(t, err)
	require.Len(t, l.List, len(n.entries))
	for _, x := range l.List {
		require.NotNil(t, n.entries[x.Name], x.Name)
		require.Equal(t, n.entries[x.Name].ino, x.Ino)
		require.Equal(t, m.attr(x.Ino), x.Attr)
		m.compare(t, n.entries[x.Name])
	}
}
