package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// listAll lists in pages of max, and checks that each makes progress.
func (e *env) listAll(x machine.ListPaths) (out []string) {
	x.Dir = machine.Root
	for {
		l, err := e.c.ListPaths(ctx, &x)
		require.NoError(e.t, err)
		for _, p := range l.List {
			out = append(out, p.Path)
		}
		if l.Next == "" {
			return out
		}
		require.Greater(e.t, l.Next, x.From)
		x.From = l.Next
	}
}

// listed is what ListPaths promises, of all paths that there are.
func listed(all []string, x machine.ListPaths) (out []string) {
	slices.Sort(all)
	for _, p := range all {
		rest, ok := strings.CutPrefix(p, x.Prefix)
		if !ok || p < x.From {
			continue
		}
		if i := strings.Index(rest, x.Delimiter); x.Delimiter != "" && i >= 0 {
			p = x.Prefix + rest[:i+len(x.Delimiter)]
		}
		if len(out) == 0 || out[len(out)-1] != p {
			out = append(out, p)
		}
	}
	return out
}

func TestListPathsModel(t *testing.T) {
	name := rapid.StringOfN(rapid.SampledFrom([]rune("-0!a\x7fé")), 1, 3, -1)
	rapid.Check(t, func(t *rapid.T) {
		e := newEnvInAnyLayout(t)
		paths := map[string]bool{}
		for range rapid.IntRange(0, 25).Draw(t, "files") {
			names := rapid.SliceOfN(name, 1, 4).Draw(t, "path")
			path, directory := strings.Join(names, "/"), rapid.Bool().Draw(t, "directory")
			_, err := e.c.Put(ctx, &machine.Put{Path: machine.Path{Dir: machine.Root, Names: names}, Directory: directory})
			switch {
			case err != nil:
				require.Equal(t, store.KindInvalid, store.KindOf(err)) // a file in the way of a directory, or the reverse
			case directory:
				paths[path+"/"] = true
			default:
				paths[path] = true
			}
		}
		var all []string
		for p := range paths {
			all = append(all, p)
		}
		for range 10 {
			some := rapid.SampledFrom(append(all, ""))
			x := machine.ListPaths{Max: uint32(rapid.IntRange(1, 6).Draw(t, "max"))}
			x.Delimiter = rapid.SampledFrom([]string{"", "/", "-", "a/"}).Draw(t, "delimiter")
			for _, s := range []*string{&x.From, &x.Prefix} {
				*s = some.Draw(t, "bound")
				*s = (*s)[:rapid.IntRange(0, len(*s)).Draw(t, "cut")]
			}
			x.From += rapid.SampledFrom([]string{"", "\x00", "-", "/", "0"}).Draw(t, "behind")
			require.Equal(t, listed(all, x), e.listAll(x), "%+v of %q", x, all)
		}
	})
}

func TestListPathsLeavesOut(t *testing.T) {
	e := newEnv(t)
	long := strings.Repeat("x", 250)
	deep := machine.Root
	for range 4 {
		deep = e.make(deep, long, machine.TypeDir, 0o777)
	}
	e.make(deep, long, machine.TypeFile, 0o644)
	bad := e.make(machine.Root, "\xff", machine.TypeDir, 0o777)
	e.make(bad, "f", machine.TypeFile, 0o644)
	for i, typ := range []machine.Type{machine.TypeSymlink, machine.TypeFIFO, machine.TypeSocket, machine.TypeChar, machine.TypeBlock} {
		e.make(machine.Root, fmt.Sprint("special", i), typ, 0)
	}
	e.stage(1000)
	e.file("f")
	var want []string
	for n := 4; n >= 1; n-- {
		want = append(want, strings.Repeat(long+"/", n))
	}
	slices.Reverse(want)
	require.Equal(t, append([]string{"f"}, want...), e.listAll(machine.ListPaths{Max: 10}))
}

// A directory that cannot be read is no empty one.
func TestListPathsOfOthers(t *testing.T) {
	e := newEnv(t)
	e.make(machine.Root, "private", machine.TypeDir, 0o700)
	e.file("a")
	x := machine.ListPaths{By: machine.By{UID: 7, GID: 7}, Dir: machine.Root, Max: 10}
	_, err := e.c.ListPaths(ctx, &x)
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	x.Delimiter = "/"
	l, err := e.c.ListPaths(ctx, &x)
	require.NoError(t, err)
	require.Len(t, l.List, 2)
}

// One step looks at so much only, however little of it is listed.
func TestListPathsIsBounded(t *testing.T) {
	e := newEnv(t)
	for i := range machine.StepPaths + 10 {
		e.make(machine.Root, fmt.Sprintf("link%05d", i), machine.TypeSymlink, 0)
	}
	e.file("z")
	l, err := e.c.ListPaths(ctx, &machine.ListPaths{Dir: machine.Root, Max: 10})
	require.NoError(t, err)
	require.Empty(t, l.List)
	require.NotEmpty(t, l.Next)
	require.Equal(t, []string{"z"}, e.listAll(machine.ListPaths{Max: 10}))
}
