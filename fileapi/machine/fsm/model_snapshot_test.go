package fsm

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// copyTree copies a node with all below it. An inode with several names stays one.
func copyTree(n *node, copies map[*node]*node) *node {
	if copies[n] != nil {
		return copies[n]
	}
	x := *n
	copies[n] = &x
	x.entries = map[string]*node{}
	for name, e := range n.entries {
		x.entries[name] = copyTree(e, copies)
	}
	return &x
}

// newSnapshot takes a snapshot, if there are not many, and returns its name.
func newSnapshot[T any](t *rapid.T, e *env, past map[string]T) string {
	if len(past) > 3 {
		t.Skip("enough")
	}
	name := fmt.Sprint("at ", e.probe.at)
	_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: name})
	require.NoError(t, err)
	return name
}

// deleteSnapshot deletes any snapshot, and sometimes all that only it held.
func deleteSnapshot[T any](t *rapid.T, e *env, past map[string]T) {
	if len(past) == 0 {
		t.Skip("no snapshot")
	}
	name := rapid.SampledFrom(slices.Sorted(maps.Keys(past))).Draw(t, "snapshot")
	require.NoError(t, e.c.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: name}))
	delete(past, name)
	if len(past) == 0 || rapid.Bool().Draw(t, "reap") {
		e.reap()
	}
}

// anySnapshot draws a snapshot now and then, as comparing all of them all the time takes long.
func anySnapshot[T any](t *rapid.T, past map[string]T) string {
	if len(past) == 0 || rapid.IntRange(0, 2).Draw(t, "look at the past") > 0 {
		return ""
	}
	return rapid.SampledFrom(slices.Sorted(maps.Keys(past))).Draw(t, "snapshot")
}

// in walks a path that begins with a snapshot's name.
func (e *env) in(path ...string) *machine.Attr {
	a := &machine.Attr{Ino: machine.SnapshotsOf(machine.Root)}
	for _, name := range path {
		var err error
		a, err = e.c.Lookup(ctx, &machine.Caller{}, a.Ino, name)
		require.NoError(e.t, err)
	}
	return a
}

func (m *model) snapshot(t *rapid.T) {
	m.past[newSnapshot(t, m.env, m.past)] = copyTree(m.root, map[*node]*node{})
}

func (m *model) forget(t *rapid.T) { deleteSnapshot(t, m.env, m.past) }

// comparePast compares an inode of a snapshot, and all below it, with a copy of the model.
func (m *model) comparePast(t *rapid.T, n *node, a *machine.Attr) {
	require.Equal(t, []any{n.typ, n.mode, n.uid, n.gid, n.links, n.target}, []any{a.Type, a.Mode, a.UID, a.GID, a.Links, a.Target}, "%v", n.ino)
	require.Equal(t, a, m.attr(a.Ino))
	if n.ctime != 0 {
		require.Equal(t, n.ctime, a.Ctime)
	}
	if n.mtime != 0 {
		require.Equal(t, n.mtime, a.Mtime)
	}
	if n.typ != machine.TypeDir {
		return
	}
	l, err := m.c.Entries(ctx, a.Ino, 0, 100, true)
	require.NoError(t, err)
	require.Len(t, l.List, len(n.entries))
	for _, x := range l.List {
		require.NotNil(t, n.entries[x.Name], x.Name)
		found, err := m.c.Lookup(ctx, &machine.Caller{}, a.Ino, x.Name)
		require.NoError(t, err)
		require.Equal(t, x.Attr, found)
		m.comparePast(t, n.entries[x.Name], found)
	}
}

// frozen is a file as a snapshot has it.
type frozen struct {
	*dataFile
	size uint64
	age  int // how many edits it had
}

func (m *dataModel) snapshot(t *rapid.T) {
	name := newSnapshot(t, m.env, m.past)
	m.past[name] = []frozen{}
	for _, f := range m.files {
		m.past[name] = append(m.past[name], frozen{f, f.size, len(f.edits)})
	}
}

func (m *dataModel) forget(t *rapid.T) {
	deleteSnapshot(t, m.env, m.past)
	for name, files := range m.past {
		require.Equal(t, len(files), int(m.in(name).Size))
	}
}

// checkPast compares the files of a snapshot.
func (m *dataModel) checkPast(t *rapid.T) {
	name := anySnapshot(t, m.past)
	for _, f := range m.past[name] {
		m.compare(t, f.dataFile, m.in(name, f.name).Ino, f.size, f.age)
	}
}

// restore copies from a file of a snapshot to a file, which may be the same.
func (m *dataModel) restore(t *rapid.T) {
	to := m.pick(t, "to")
	for _, name := range slices.Sorted(maps.Keys(m.past)) {
		for _, f := range m.past[name] {
			if f.size == 0 || rapid.Bool().Draw(t, "another") {
				continue
			}
			e := edit{kind: editCopy, off: offset(t), len: f.size, from: f.dataFile, fromAge: f.age}
			r, err := m.c.Copy(ctx, &machine.Copy{Caller: m.as(0), From: m.in(name, f.name).Ino, To: to.ino, ToOff: e.off, Len: e.len})
			require.NoError(t, err)
			require.Equal(t, e.len, r.Len)
			to.add(e)
			return
		}
	}
}
