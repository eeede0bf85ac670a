package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// counted counts the rows that a command reads and writes, and the iterators it
// opens: what it costs the replicas.
type counted struct {
	store.Txn
	reads, writes, iterators int
}

func (c *counted) Get(col store.Col, key, suffix []byte) ([]byte, bool, error) {
	if !slices.Contains(New().Pinned(), col) { // the host has these in memory
		c.reads++
	}
	return c.Txn.Get(col, key, suffix)
}

func (c *counted) Iter(col store.Col, lower, upper []byte) (store.Iterator, error) {
	c.iterators++
	return c.Txn.Iter(col, lower, upper)
}

func (c *counted) Put(col store.Col, key, suffix, value []byte) {
	c.writes++
	c.Txn.Put(col, key, suffix, value)
}

func (c *counted) Delete(col store.Col, key, suffix []byte) {
	c.writes++
	c.Txn.Delete(col, key, suffix)
}

// TestCost holds what the common commands read and write, three directories below
// the root. A number that grows here is paid by every replica for every call.
func TestCost(t *testing.T) {
	e := newEnv(t)
	d := machine.Root
	for range 3 {
		d = e.make(d, "d", machine.TypeDir, 0o777)
	}
	cost := func(f func() error) []int {
		e.probe.cost = &counted{}
		require.NoError(t, f())
		c := e.probe.cost
		e.probe.cost = nil
		return []int{c.reads, c.writes, c.iterators}
	}
	var n machine.Ino
	who := e.as(5)
	for _, x := range []struct {
		name string
		f    func() error
		want []int // reads, writes, iterators
	}{
		{"create", func() error {
			m, err := e.c.Make(ctx, &machine.Make{Caller: who, Dir: d, Name: "f", Type: machine.TypeFile})
			n = m.Ino
			return err
		}, []int{7, 8, 0}},
		{"first small write", func() error { return e.write(e.first, n, "x") }, []int{7, 8, 0}},
		{"small write over it", func() error { return e.write(e.first, n, "y") }, []int{3, 4, 0}},
		{"remove", func() error { return e.remove(d, "f", false) }, []int{10, 10, 0}},
	} {
		require.Equal(t, x.want, cost(x.f), x.name)
	}
}

// BenchmarkCreate makes files, three directories below the root.
func BenchmarkCreate(b *testing.B) {
	e := newEnv(b)
	d := machine.Root
	for range 3 {
		d = e.make(d, "d", machine.TypeDir, 0o777)
	}
	who := e.as(5)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if _, err := e.c.Make(ctx, &machine.Make{Caller: who, Dir: d, Name: fmt.Sprint(i), Type: machine.TypeFile, Mode: 0o644, Exclusive: true}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkLookup finds one of ten thousand names.
func BenchmarkLookup(b *testing.B) {
	e := newEnv(b)
	for i := range 10_000 {
		e.file(fmt.Sprint(i))
	}
	who := e.as(5)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := e.c.Lookup(ctx, &who, machine.Root, "5000"); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkWrite commits small writes: over the same place, at the end, and as blobs
// in a chunk with many extents. The blobs are stored outside the time.
func BenchmarkWrite(b *testing.B) {
	for name, next := range map[string]func(e *env, n machine.Ino, x *machine.Write, i int){
		"overwrite": func(_ *env, _ machine.Ino, x *machine.Write, _ int) {
			x.Slices = []machine.Slice{{Data: make([]byte, 4096)}}
		},
		"append": func(_ *env, _ machine.Ino, x *machine.Write, _ int) {
			x.Append, x.Slices = true, []machine.Slice{{Data: make([]byte, 100)}}
		},
		"blob": func(e *env, n machine.Ino, x *machine.Write, i int) {
			p, err := e.s.Put(ctx, e.c.Owner(n), store.ClassStandard, make([]byte, 4096))
			require.NoError(b, err)
			x.Blobs, x.Slices = []store.Placed{p}, []machine.Slice{{Off: uint64(i%machine.FewExtents) * 65536, Len: 4096}}
		},
	} {
		b.Run(name, func(b *testing.B) {
			e := newEnv(b)
			n := e.file("f")
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				b.StopTimer()
				x := &machine.Write{Caller: e.as(5), Ino: n}
				next(e, n, x, i)
				b.StartTimer()
				if _, err := e.c.Write(ctx, x); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkEntries lists a directory with attributes, 1,000 entries a page.
func BenchmarkEntries(b *testing.B) {
	e := newEnv(b)
	for i := range 10_000 {
		e.file(fmt.Sprint(i))
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := e.c.Entries(ctx, machine.Root, 5000, 1000, true); err != nil {
			b.Fatal(err)
		}
	}
}
