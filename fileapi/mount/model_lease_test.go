package mount

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// shared is a filesystem that several mounts look at and change, one after the other.
type shared struct {
	*env
	wires [3]wire
	dirs  [2]machine.Ino
	names map[place]*content
	stamp int
}

// content is a file, which may have several names.
type content struct {
	no    machine.Ino
	mode  uint16
	links uint32
	data  []byte
	note  string // in an extended attribute
}

// TestSharedModel compares what each mount sees with what was done before, by whichever.
// Mounts have leases, lose them, and are cut off and paused.
func TestSharedModel(t *testing.T) {
	quick(t, "50")
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(struct{ rapid.TB }{t}, func(t *rapid.T) {
			m := &shared{env: newEnv(t), names: map[place]*content{}}
			defer func() { // else a failure leaves goroutines
				for _, fs := range m.mounts {
					fs.stop()
					fs.tasks.Wait()
				}
			}()
			for i := range m.wires {
				m.mount(m.wires[i].faults)
			}
			m.dirs = [2]machine.Ino{machine.Root, m.tree(m.mounts[0], 0)}
			t.Repeat(map[string]func(*rapid.T){
				"make": m.make, "write": m.rewrite, "remove": m.remove, "rename": m.rename, "link": m.link,
				"mode": m.chmod, "attribute": m.annotate, "wait": m.wait, "cut": m.cut, "look": m.check, "": m.check,
			})
			for i := range m.wires {
				m.wires[i].cut(false, false)
			}
			m.close()
		})
	})
}

// able returns a mount that is not cut off.
func (m *shared) able(t *rapid.T) *FS {
	i := rapid.IntRange(0, len(m.wires)-1).Draw(t, "mount")
	m.wires[i].cut(false, false)
	return m.mounts[i]
}

func (m *shared) place(t *rapid.T) place {
	return place{m.dirs[rapid.IntRange(0, 1).Draw(t, "dir")], rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name")}
}

func (m *shared) file(t *rapid.T) (place, *content) {
	p := m.place(t)
	if m.names[p] == nil {
		t.Skip()
	}
	return p, m.names[p]
}

func (m *shared) make(t *rapid.T) {
	p := m.place(t)
	x := asked(p.name)
	x.Dir, x.Exclusive = p.dir, true
	made, f, err := m.able(t).Create(ctx, x, unix.O_RDWR)
	if m.names[p] != nil {
		requireFails(t, err, store.KindExists, machine.ReasonExists)
		return
	}
	require.NoError(t, err)
	c := &content{no: made.Ino, mode: 0o666, links: 1}
	m.names[p] = c
	m.fill(t, f, c)
}

func (m *shared) fill(t *rapid.T, f File, c *content) {
	m.stamp++
	c.data = noise(uint64(m.stamp), rapid.SampledFrom([]int{0, 10, 100_000}).Draw(t, "bytes"))
	if len(c.data) > 0 {
		m.write(f, 0, c.data)
	}
	m.done(f)
}

func (m *shared) rewrite(t *rapid.T) {
	_, c := m.file(t)
	f, err := m.able(t).Open(ctx, &machine.Caller{}, c.no, unix.O_RDWR|unix.O_TRUNC)
	require.NoError(t, err)
	m.fill(t, f, c)
}

func (m *shared) unname(p place) {
	if c := m.names[p]; c != nil {
		c.links--
		delete(m.names, p)
	}
}

func (m *shared) remove(t *rapid.T) {
	p, _ := m.file(t)
	_, err := m.able(t).Remove(ctx, &machine.Remove{Dir: p.dir, Name: p.name})
	require.NoError(t, err)
	m.unname(p)
}

func (m *shared) rename(t *rapid.T) {
	from, c := m.file(t)
	to := m.place(t)
	_, err := m.able(t).Rename(ctx, &machine.Rename{Dir: from.dir, Name: from.name, ToDir: to.dir, ToName: to.name})
	require.NoError(t, err)
	if m.names[to] != c {
		m.unname(to)
		m.names[to] = c
		delete(m.names, from)
	}
}

func (m *shared) link(t *rapid.T) {
	_, c := m.file(t)
	p := m.place(t)
	_, err := m.able(t).Link(ctx, &machine.Link{Ino: c.no, Dir: p.dir, Name: p.name})
	if m.names[p] != nil {
		requireFails(t, err, store.KindExists, machine.ReasonExists)
		return
	}
	require.NoError(t, err)
	m.names[p] = c
	c.links++
}

func (m *shared) chmod(t *rapid.T) {
	_, c := m.file(t)
	c.mode = uint16(rapid.IntRange(0o600, 0o777).Draw(t, "mode"))
	_, err := m.able(t).SetAttr(ctx, &machine.SetAttr{Ino: c.no, Set: machine.SetMode, Mode: c.mode})
	require.NoError(t, err)
}

func (m *shared) annotate(t *rapid.T) {
	_, c := m.file(t)
	m.stamp++
	c.note = fmt.Sprint(m.stamp)
	_, err := m.able(t).SetXattr(ctx, &machine.SetXattr{Ino: c.no, Name: "user.note", Value: []byte(c.note)})
	require.NoError(t, err)
}

func (m *shared) wait(t *rapid.T) {
	time.Sleep(time.Duration(rapid.SampledFrom([]int{1, 30, 300, 3000, 20_000}).Draw(t, "ms")) * time.Millisecond)
}

func (m *shared) cut(t *rapid.T) {
	m.wires[rapid.IntRange(0, len(m.wires)-1).Draw(t, "mount")].cut(rapid.Bool().Draw(t, "commands"), rapid.Bool().Draw(t, "queries"))
}

// check looks at everything on all mounts, twice, so that the next step finds leases. Mounts
// that are cut off may say nothing.
func (m *shared) check(t *rapid.T) {
	m.checkOnce(t)
	time.Sleep(2 * lull)
	m.checkOnce(t)
}

func (m *shared) checkOnce(t *rapid.T) {
	for i, fs := range m.mounts {
		fs.leases.Lock()
		clear(fs.leases.rests)
		fs.leases.Unlock()
		limited, cancel := context.WithTimeout(ctx, m.patience(i))
		err := m.compare(limited, t, fs)
		cancel()
		// Without commands too: a file that is just being announced as closed is not opened before that is done.
		if err != nil && !(m.isCut(i) && errors.Is(err, context.DeadlineExceeded)) {
			t.Fatalf("mount %d: %v", i, err)
		}
	}
}

func (m *shared) isCut(i int) bool {
	return m.wires[i].noCommands.Load() || m.wires[i].noQueries.Load()
}

// patience is how long a mount may take to look at everything. A directory may be lent to
// another that is cut off, and comes back only when that one's lease has run out.
func (m *shared) patience(i int) time.Duration {
	d := time.Second
	for other, fs := range m.mounts {
		if m.isCut(other) && !m.isCut(i) {
			d += fs.cfg.Lease
		}
	}
	return d
}

func (m *shared) compare(ctx context.Context, t *rapid.T, fs *FS) error {
	for _, dir := range m.dirs {
		l, err := fs.Entries(ctx, dir, 0, 100, rapid.Bool().Draw(t, "attributes"))
		if err != nil {
			return err
		}
		var got []string
		for _, e := range l.List {
			if e.Type == machine.TypeFile {
				got = append(got, e.Name)
			}
			if e.Attr != nil && e.Type == machine.TypeFile {
				require.Equal(t, m.names[place{dir, e.Name}].mode, e.Attr.Mode)
			}
		}
		slices.Sort(got)
		var want []string
		for p := range m.names {
			if p.dir == dir {
				want = append(want, p.name)
			}
		}
		slices.Sort(want)
		require.Equal(t, want, got)
		for _, name := range []string{"a", "b", "c"} {
			if err := m.compareFile(ctx, t, fs, place{dir, name}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *shared) compareFile(ctx context.Context, t *rapid.T, fs *FS, p place) error {
	a, err := fs.Lookup(ctx, &machine.Caller{}, p.dir, p.name)
	c := m.names[p]
	if c == nil && store.ReasonOf(err) == machine.ReasonName {
		return nil
	}
	if err != nil {
		return err
	}
	require.NotNil(t, c, "%q is gone", p.name)
	require.Equal(t, []any{c.no, c.mode, c.links, uint64(len(c.data))}, []any{a.Ino, a.Mode, a.Links, a.Size})
	note, err := fs.Xattr(ctx, &machine.Caller{}, c.no, "user.note")
	if err != nil && !(c.note == "" && store.ReasonOf(err) == machine.ReasonXattr) {
		return err
	}
	require.Equal(t, c.note, string(note))
	f, err := fs.Open(ctx, &machine.Caller{}, c.no, unix.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	b := make([]byte, len(c.data)+1)
	n, err := f.Read(ctx, b, 0)
	if err == nil {
		require.Equal(t, c.data, append([]byte{}, b[:n]...))
	}
	return err
}
