package mount

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

// alone is a tree that one mount changes, and another looks at now and then.
type alone struct {
	*env
	nodes map[machine.Ino]*node
	stamp int
}

// node is what programs were told of an inode, and its bytes.
type node struct {
	machine.Attr
	data  []byte
	names map[string]machine.Ino // of a directory
}

// TestLentModel compares what a mount has told its programs of files that nobody else uses with
// what it says later, and with what another mount finds.
func TestLentModel(t *testing.T) {
	quick(t, "100")
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(struct{ rapid.TB }{t}, func(t *rapid.T) {
			m := &alone{env: newEnv(t), nodes: map[machine.Ino]*node{}}
			defer func() { // else a failure leaves goroutines
				for _, fs := range m.mounts {
					fs.stop()
					fs.tasks.Wait()
				}
			}()
			m.behind = rapid.Bool().Draw(t, "write-behind")
			if rapid.Bool().Draw(t, "split") {
				m.split()
			}
			m.mount(func(f *memstore.Faulty) {
				if rapid.Bool().Draw(t, "slow") {
					pause := randomPauses(rapid.Uint64().Draw(t, "pauses"))
					f.BeforeDo, f.BeforeAsk = pause, pause
				}
			})
			m.mount()
			m.nodes[machine.Root] = &node{names: map[string]machine.Ino{}}
			m.begin(t)
			t.Repeat(map[string]func(*rapid.T){
				"make": m.make, "make more": m.make, "directory": m.mkdir, "set": m.set, "remove": m.remove, "rename": m.rename,
				"link": m.link, "read": m.check, "wait": m.wait, "lose replies": m.lose, "look": m.look,
			})
			m.mem.LoseReplies(0)
			m.look(t)
			m.close()
		})
	})
}

// begin makes enough for the root to be lent.
func (m *alone) begin(t *rapid.T) {
	for range 4 {
		m.make(t)
		m.told(machine.Root)
		time.Sleep(300 * time.Millisecond)
	}
}

// told notes what the first mount says of an inode.
func (m *alone) told(inos ...machine.Ino) {
	for _, n := range inos {
		a, err := m.mounts[0].Attr(ctx, n)
		require.NoError(m.t, err)
		m.nodes[n].Attr = *a
	}
}

func (m *alone) dir(t *rapid.T, label string) machine.Ino {
	var dirs []machine.Ino
	for n, x := range m.nodes {
		if x.names != nil {
			dirs = append(dirs, n)
		}
	}
	slices.Sort(dirs)
	return rapid.SampledFrom(dirs).Draw(t, label)
}

// entry draws a name that is there.
func (m *alone) entry(t *rapid.T) (dir machine.Ino, name string, n machine.Ino) {
	dir = m.dir(t, "in")
	names := slices.Sorted(maps.Keys(m.nodes[dir].names))
	if len(names) == 0 {
		t.Skip()
	}
	name = rapid.SampledFrom(names).Draw(t, "name")
	return dir, name, m.nodes[dir].names[name]
}

func (m *alone) make(t *rapid.T) {
	m.stamp++
	x := asked(fmt.Sprint("f", m.stamp))
	x.Dir, x.Exclusive, x.UID = m.dir(t, "in"), true, uint32(rapid.SampledFrom([]int{0, 0, 7}).Draw(t, "user"))
	made, f, err := m.mounts[0].Create(ctx, x, unix.O_RDWR)
	require.NoError(t, err)
	data := noise(uint64(m.stamp), rapid.SampledFrom([]int{0, 1, 300, 9000, 40_000}).Draw(t, "bytes"))
	m.nodes[made.Ino] = &node{data: data}
	m.nodes[x.Dir].names[x.Name] = made.Ino
	if half := len(data) / 2; half > 0 {
		m.write(f, 0, data[:half])
		if rapid.Bool().Draw(t, "set in between") {
			_, err = m.mounts[0].SetAttr(ctx, &machine.SetAttr{Ino: made.Ino, Set: machine.SetMtime, Mtime: 5})
			require.NoError(t, err)
		}
		m.write(f, int64(half), data[half:])
	} else if len(data) > 0 {
		m.write(f, 0, data)
	}
	if rapid.Bool().Draw(t, "sync") {
		require.NoError(t, f.Sync(ctx))
	}
	m.done(f)
	m.told(made.Ino, x.Dir)
}

func (m *alone) mkdir(t *rapid.T) {
	m.stamp++
	x := &machine.Make{Dir: m.dir(t, "in"), Name: fmt.Sprint("d", m.stamp), Type: machine.TypeDir, Mode: 0o777, Exclusive: true}
	made, err := m.mounts[0].Make(ctx, x)
	require.NoError(t, err)
	m.nodes[made.Ino] = &node{names: map[string]machine.Ino{}}
	m.nodes[x.Dir].names[x.Name] = made.Ino
	m.told(made.Ino, x.Dir)
}

func (m *alone) set(t *rapid.T) {
	_, _, n := m.entry(t)
	x := &machine.SetAttr{Ino: n, Set: rapid.SampledFrom([]machine.Set{machine.SetMode, machine.SetUID | machine.SetGID, machine.SetMtime, machine.SetMtimeNow | machine.SetAtimeNow}).Draw(t, "set")}
	x.Mode, x.UID, x.GID, x.Mtime = uint16(rapid.SampledFrom([]int{0o741, 0o602}).Draw(t, "mode")), uint32(m.stamp%3), 9, int64(m.stamp)
	if m.nodes[n].names != nil {
		x.Mode = 0o1777
	}
	a, err := m.mounts[0].SetAttr(ctx, x)
	require.NoError(t, err)
	m.told(n)
	m.same(t, &m.nodes[n].Attr, a, "what SetAttr returns")
	stranger := &machine.Caller{UID: 50, GID: 50}
	err = m.mounts[0].Access(ctx, stranger, n, machine.MayWrite)
	require.Equal(t, a.Mode&2 != 0, err == nil, "what others may: %v", err)
}

// gone notes that a name was removed.
func (m *alone) gone(n machine.Ino) {
	if x := m.nodes[n]; x.names != nil || x.Links == 1 {
		delete(m.nodes, n)
		return
	}
	m.told(n)
}

func (m *alone) remove(t *rapid.T) {
	dir, name, n := m.entry(t)
	x := m.nodes[n]
	_, err := m.mounts[0].Remove(ctx, &machine.Remove{Dir: dir, Name: name, Directory: x.names != nil})
	if len(x.names) > 0 {
		require.Error(t, err)
		return
	}
	require.NoError(t, err)
	delete(m.nodes[dir].names, name)
	m.gone(n)
	m.told(dir)
}

func (m *alone) rename(t *rapid.T) {
	dir, name, n := m.entry(t)
	to, old := m.dir(t, "to"), machine.Ino(0)
	as := name
	if names := slices.Sorted(maps.Keys(m.nodes[to].names)); len(names) > 0 && rapid.Bool().Draw(t, "over another") {
		as = rapid.SampledFrom(names).Draw(t, "other")
		old = m.nodes[to].names[as]
	}
	r, err := m.mounts[0].Rename(ctx, &machine.Rename{Dir: dir, Name: name, ToDir: to, ToName: as})
	if err != nil { // a directory over a file, or into itself
		require.NotNil(t, m.nodes[n], err)
		require.True(t, m.nodes[n].names != nil || old != 0 && m.nodes[old].names != nil, "%v", err)
		return
	}
	require.Equal(t, n, r.Moved)
	if old = m.nodes[to].names[as]; old != n {
		if old != 0 {
			m.gone(old)
		}
		delete(m.nodes[dir].names, name)
		m.nodes[to].names[as] = n
	}
	m.told(n, dir, to)
}

func (m *alone) link(t *rapid.T) {
	_, _, n := m.entry(t)
	if m.nodes[n].names != nil {
		return
	}
	m.stamp++
	x := &machine.Link{Ino: n, Dir: m.dir(t, "to"), Name: fmt.Sprint("l", m.stamp)}
	_, err := m.mounts[0].Link(ctx, x)
	require.NoError(t, err)
	m.nodes[x.Dir].names[x.Name] = n
	m.told(n, x.Dir)
}

func (m *alone) wait(t *rapid.T) {
	time.Sleep(time.Duration(rapid.SampledFrom([]int{1, 9, 30, 300, 130_000}).Draw(t, "ms")) * time.Millisecond)
}

func (m *alone) lose(t *rapid.T) { m.mem.LoseReplies(rapid.IntRange(0, 3).Draw(t, "replies")) }

func (m *alone) check(t *rapid.T) { m.compare(t, m.mounts[0]) }
func (m *alone) look(t *rapid.T)  { m.compare(t, m.mounts[1]) }

func (m *alone) same(t *rapid.T, want, got *machine.Attr, what string) {
	w, g := *want, *got
	w.Version, w.Data, w.Lent = g.Version, g.Data, g.Lent
	require.Equal(t, w, g, what)
}

// compare looks at the whole tree on a mount, as programs do: from the root on.
func (m *alone) compare(t *rapid.T, fs *FS) {
	seen := map[machine.Ino]bool{machine.Root: true}
	for dirs := []machine.Ino{machine.Root}; len(dirs) > 0; dirs = dirs[1:] {
		n := dirs[0]
		l, err := fs.Entries(ctx, n, 0, 1000, true)
		require.NoError(t, err)
		names := map[string]machine.Ino{}
		for _, e := range l.List {
			x := m.nodes[e.Ino]
			require.NotNil(t, x, "%q in %v", e.Name, n)
			names[e.Name], seen[e.Ino] = e.Ino, true
			if e.Attr != nil {
				m.same(t, &x.Attr, e.Attr, e.Name)
			}
			a, err := fs.Lookup(ctx, &machine.Caller{}, n, e.Name)
			require.NoError(t, err)
			m.same(t, &x.Attr, a, e.Name)
			if x.names != nil {
				dirs = append(dirs, e.Ino)
			} else {
				m.content(t, fs, e.Ino, x.data)
			}
		}
		require.Equal(t, m.nodes[n].names, names)
		a, err := fs.Attr(ctx, n)
		require.NoError(t, err)
		m.same(t, &m.nodes[n].Attr, a, n.String())
	}
	require.Len(t, seen, len(m.nodes))
}

func (m *alone) content(t *rapid.T, fs *FS, n machine.Ino, want []byte) {
	f, err := fs.Open(ctx, &machine.Caller{}, n, unix.O_RDONLY)
	require.NoError(t, err)
	require.Equal(t, append([]byte{}, want...), append([]byte{}, m.read(f, 0, len(want)+1)...))
	require.NoError(t, f.Close())
}

// In a directory that nobody else uses, many changes go with one command. Others see all of them.
func TestLentIsCheap(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.behind = true
		var w wire
		a, b := e.mount(w.faults), e.mount()
		e.tree(a, 3)
		time.Sleep(time.Second)
		before := w.commands.Load()
		top, err := a.Make(ctx, &machine.Make{Dir: machine.Root, Name: "top", Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
		require.NoError(t, err)
		for i := range 3 { // until the directory is lent
			x := asked(fmt.Sprint("first", i))
			x.Dir = top.Ino
			_, f, err := a.Create(ctx, x, unix.O_RDWR)
			require.NoError(t, err)
			e.done(f)
			time.Sleep(300 * time.Millisecond)
		}
		for i := range 200 {
			dir := top.Ino
			if i%10 == 0 {
				d, err := a.Make(ctx, &machine.Make{Dir: top.Ino, Name: fmt.Sprint("d", i), Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
				require.NoError(t, err)
				dir = d.Ino
			}
			x := asked(fmt.Sprint(i))
			x.Dir = dir
			made, f, err := a.Create(ctx, x, unix.O_RDWR)
			require.NoError(t, err)
			e.write(f, 0, noise(uint64(i), 1000))
			_, err = a.SetAttr(ctx, &machine.SetAttr{Ino: made.Ino, Set: machine.SetMode | machine.SetMtime, Mode: 0o644})
			require.NoError(t, err)
			e.done(f)
		}
		require.NoError(t, a.Sync(ctx))
		require.LessOrEqual(t, w.commands.Load()-before, int64(25))
		l, err := b.Entries(ctx, top.Ino, 0, 1000, false)
		require.NoError(t, err)
		require.Len(t, l.List, 3+20+180)
	})
}
