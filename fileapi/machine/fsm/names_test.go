package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestOpenWithCreate(t *testing.T) {
	e := newEnv(t)
	who := e.as(5)
	m, err := e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: "a", Type: machine.TypeFile, Mode: 0o666, Umask: 0o022})
	require.NoError(t, err)
	require.False(t, m.Existed)
	require.Equal(t, uint16(0o644), m.Mode)
	a, err := e.c.Lookup(ctx, &who, machine.Root, "a")
	require.NoError(t, err)
	require.Equal(t, &m.Attr, a)
	again, err := e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: "a", Type: machine.TypeFile, Mode: 0o600})
	require.NoError(t, err)
	require.True(t, again.Existed)
	require.Equal(t, m.Attr, again.Attr)
	_, err = e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: "a", Type: machine.TypeFile, Exclusive: true})
	requireFails(t, err, store.KindExists, machine.ReasonExists)
	e.make(machine.Root, "d", machine.TypeDir, 0o755)
	_, err = e.c.Make(ctx, &machine.Make{Caller: who, Dir: machine.Root, Name: "d", Type: machine.TypeFile})
	requireFails(t, err, store.KindInvalid, machine.ReasonIsDir)
}

// A request by number for what is gone says so. "Not found" would be the
// application's answer, though the name may lead to something else by now.
func TestGoneInodesAreStale(t *testing.T) {
	e := newEnv(t)
	n := e.file("a")
	e.file("b")
	who := e.as(0)
	_, err := e.c.Rename(ctx, &machine.Rename{Caller: who, Dir: machine.Root, Name: "b", ToDir: machine.Root, ToName: "a"})
	require.NoError(t, err)
	_, err = e.c.Attr(ctx, n)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	_, err = e.c.Map(ctx, n, 0, 1)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	_, err = e.c.Write(ctx, &machine.Write{Caller: who, Ino: n, Slices: []machine.Slice{{Data: []byte("x")}}})
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	_, err = e.c.Lookup(ctx, &who, n, "x")
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
}

func TestNamesThatCannotBe(t *testing.T) {
	e := newEnv(t)
	for _, name := range []string{"", ".", "..", "a/b", "a\x00"} {
		_, err := e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: machine.Root, Name: name, Type: machine.TypeFile})
		requireFails(t, err, store.KindInvalid, machine.ReasonArgument)
	}
	for n, want := range map[int]string{machine.MaxName: "", machine.MaxName + 1: machine.ReasonLong} {
		_, err := e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: machine.Root, Name: strings.Repeat("n", n), Type: machine.TypeFile})
		require.Equal(t, want, store.ReasonOf(err))
	}
	_, err := e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: machine.Root, Name: "l", Type: machine.TypeSymlink, Target: strings.Repeat("t", machine.MaxTarget+1)})
	requireFails(t, err, store.KindTooLarge, machine.ReasonLong)
}

// A listing meets what is there all the while exactly once, whatever happens
// meanwhile, and nothing twice.
func TestListingUnderChange(t *testing.T) {
	e := newEnv(t)
	for i := range 40 {
		e.file(fmt.Sprintf("%02d", i))
	}
	seen := map[string]int{}
	for after, step := uint64(0), 0; ; step++ {
		l, err := e.c.Entries(ctx, machine.Root, after, 4, false)
		require.NoError(t, err)
		for _, x := range l.List {
			seen[x.Name]++
			after = x.Cookie
		}
		if l.End {
			break
		}
		if step < 8 {
			// One that was seen, the one that would resume the listing, and one to come.
			require.NoError(t, e.remove(machine.Root, fmt.Sprintf("%02d", step*4+3), false))
			require.NoError(t, e.remove(machine.Root, fmt.Sprintf("%02d", 39-step), false))
			e.file(fmt.Sprintf("new %d", step))
		}
	}
	for name, n := range seen {
		require.Equal(t, 1, n, name)
	}
	for i := range 32 {
		require.Contains(t, seen, fmt.Sprintf("%02d", i))
	}
	e.audit()
}

// What is renamed within a directory, or replaced, is met once too: a listing ends though all
// that it has is renamed.
func TestListingOfWhatIsRenamed(t *testing.T) {
	e := newEnv(t)
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		e.file(name)
	}
	rename := func(from, to string) {
		_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: machine.Root, Name: from, ToDir: machine.Root, ToName: to})
		require.NoError(t, err)
	}
	var seen []string
	for after := uint64(0); len(seen) < 10; {
		l, err := e.c.Entries(ctx, machine.Root, after, 1, false)
		require.NoError(t, err)
		if len(l.List) == 0 {
			break
		}
		name := l.List[0].Name
		seen, after = append(seen, name), l.List[0].Cookie
		rename(name, "new")
		rename("new", name)
		if name == "a" {
			rename("c", "d")
		}
	}
	require.Equal(t, []string{"a", "b", "d", "e"}, seen)
}

// A directory of many entries is read in pages that do not grow dearer.
func TestLongListing(t *testing.T) {
	e := newEnv(t)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o755)
	const n = machine.MaxPage + 100
	for i := range n {
		e.make(d, fmt.Sprint(i), machine.TypeFile, 0o644)
	}
	require.EqualValues(t, n, e.attr(d).Size)
	l, err := e.c.Entries(ctx, d, 0, machine.MaxPage, true)
	require.NoError(t, err)
	require.Len(t, l.List, machine.MaxPage)
	l, err = e.c.Entries(ctx, d, l.List[machine.MaxPage-1].Cookie, 1, true)
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint(machine.MaxPage), l.List[0].Name)
	require.Equal(t, d+machine.MaxPage+1, l.List[0].Ino, "files lie behind their directory")
}

func TestLimitsAreExact(t *testing.T) {
	e := newEnv(t)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	sub := e.make(d, "sub", machine.TypeDir, 0o777)
	other := e.make(machine.Root, "other", machine.TypeDir, 0o777)
	require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: d, Limit: machine.Usage{Bytes: 1000, Inodes: 4}}))
	f := e.make(sub, "f", machine.TypeFile, 0o666)
	put := func(n machine.Ino, size int) error {
		_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: []machine.Slice{{Data: make([]byte, size)}}})
		return err
	}
	require.NoError(t, put(f, 1000))
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: f, Append: true, Slices: []machine.Slice{{Data: []byte("x")}}})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	require.NoError(t, put(f, 1000), "what is written over takes no more")
	s, err := e.c.Space(ctx, d)
	require.NoError(t, err)
	require.Equal(t, &machine.Space{Used: machine.Usage{Bytes: 1000, Inodes: 2}, Limit: machine.Usage{Bytes: 1000, Inodes: 4}}, s)

	// A tree that does not fit is not moved in.
	big := e.make(other, "big", machine.TypeDir, 0o777)
	e.make(big, "1", machine.TypeFile, 0o666)
	e.make(big, "2", machine.TypeFile, 0o666)
	x := &machine.Rename{Caller: e.as(0), Dir: other, Name: "big", ToDir: sub, ToName: "big"}
	_, err = e.c.Rename(ctx, x)
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	require.NoError(t, e.remove(big, "2", false))
	_, err = e.c.Rename(ctx, x)
	require.NoError(t, err)
	_, err = e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: d, Name: "x", Type: machine.TypeFile})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)

	require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1500}}))
	require.NoError(t, put(e.file("1"), 500))
	requireFails(t, put(e.file("2"), 1), store.KindNoSpace, machine.ReasonSpace)

	require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 5, Limit: machine.Usage{Inodes: 1}}))
	_, err = e.c.Make(ctx, &machine.Make{Caller: e.as(5), Dir: machine.Root, Name: "mine", Type: machine.TypeFile})
	require.NoError(t, err)
	_, err = e.c.Make(ctx, &machine.Make{Caller: e.as(5), Dir: machine.Root, Name: "mine too", Type: machine.TypeFile})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: f, Set: machine.SetUID, UID: 5})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	l, err := e.c.Users(ctx, 1, 10)
	require.NoError(t, err)
	require.Equal(t, []machine.User{{UID: 5, Space: machine.Space{Used: machine.Usage{Bytes: 0, Inodes: 1}, Limit: machine.Usage{Bytes: 0, Inodes: 1}}}}, l.List)
	e.audit()
}
