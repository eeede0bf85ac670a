package machine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestOpenWithCreate(t *testing.T) {
	e := newEnv(t)
	who := e.as(5)
	m, err := e.c.Make(ctx, &Make{Caller: who, Dir: Root, Name: "a", Type: TypeFile, Mode: 0o666, Umask: 0o022})
	require.NoError(t, err)
	require.False(t, m.Existed)
	require.Equal(t, uint16(0o644), m.Mode)
	a, err := e.c.Lookup(ctx, &who, Root, "a")
	require.NoError(t, err)
	require.Equal(t, &m.Attr, a)
	again, err := e.c.Make(ctx, &Make{Caller: who, Dir: Root, Name: "a", Type: TypeFile, Mode: 0o600})
	require.NoError(t, err)
	require.True(t, again.Existed)
	require.Equal(t, m.Attr, again.Attr)
	_, err = e.c.Make(ctx, &Make{Caller: who, Dir: Root, Name: "a", Type: TypeFile, Exclusive: true})
	requireFails(t, err, store.KindExists, ReasonExists)
	e.make(Root, "d", TypeDir, 0o755)
	_, err = e.c.Make(ctx, &Make{Caller: who, Dir: Root, Name: "d", Type: TypeFile})
	requireFails(t, err, store.KindInvalid, ReasonIsDir)
}

// A request by number for what is gone says so. "Not found" would be the
// application's answer, though the name may lead to something else by now.
func TestGoneInodesAreStale(t *testing.T) {
	e := newEnv(t)
	n := e.file("a")
	e.file("b")
	who := e.as(0)
	_, err := e.c.Rename(ctx, &Rename{Caller: who, Dir: Root, Name: "b", ToDir: Root, ToName: "a"})
	require.NoError(t, err)
	_, err = e.c.Attr(ctx, n)
	requireFails(t, err, store.KindNotFound, ReasonStale)
	_, err = e.c.Map(ctx, n, 0, 1)
	requireFails(t, err, store.KindNotFound, ReasonStale)
	_, err = e.c.Write(ctx, &Write{Caller: who, Ino: n, Slices: []Slice{{Data: []byte("x")}}})
	requireFails(t, err, store.KindNotFound, ReasonStale)
	_, err = e.c.Lookup(ctx, &who, n, "x")
	requireFails(t, err, store.KindNotFound, ReasonStale)
}

func TestNamesThatCannotBe(t *testing.T) {
	e := newEnv(t)
	for _, name := range []string{"", ".", "..", "a/b", "a\x00"} {
		_, err := e.c.Make(ctx, &Make{Caller: e.as(0), Dir: Root, Name: name, Type: TypeFile})
		requireFails(t, err, store.KindInvalid, ReasonArgument)
	}
	for n, want := range map[int]string{MaxName: "", MaxName + 1: ReasonLong} {
		_, err := e.c.Make(ctx, &Make{Caller: e.as(0), Dir: Root, Name: strings.Repeat("n", n), Type: TypeFile})
		require.Equal(t, want, store.ReasonOf(err))
	}
	_, err := e.c.Make(ctx, &Make{Caller: e.as(0), Dir: Root, Name: "l", Type: TypeSymlink, Target: strings.Repeat("t", MaxTarget+1)})
	requireFails(t, err, store.KindTooLarge, ReasonLong)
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
		l, err := e.c.Entries(ctx, Root, after, 4, false)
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
			require.NoError(t, e.remove(Root, fmt.Sprintf("%02d", step*4+3), false))
			require.NoError(t, e.remove(Root, fmt.Sprintf("%02d", 39-step), false))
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
		_, err := e.c.Rename(ctx, &Rename{Caller: e.as(0), Dir: Root, Name: from, ToDir: Root, ToName: to})
		require.NoError(t, err)
	}
	var seen []string
	for after := uint64(0); len(seen) < 10; {
		l, err := e.c.Entries(ctx, Root, after, 1, false)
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
	d := e.make(Root, "d", TypeDir, 0o755)
	const n = MaxPage + 100
	for i := range n {
		e.make(d, fmt.Sprint(i), TypeFile, 0o644)
	}
	require.EqualValues(t, n, e.attr(d).Size)
	l, err := e.c.Entries(ctx, d, 0, MaxPage, true)
	require.NoError(t, err)
	require.Len(t, l.List, MaxPage)
	l, err = e.c.Entries(ctx, d, l.List[MaxPage-1].Cookie, 1, true)
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint(MaxPage), l.List[0].Name)
	require.Equal(t, d+MaxPage+1, l.List[0].Ino, "files lie behind their directory")
}

func TestLimitsAreExact(t *testing.T) {
	e := newEnv(t)
	d := e.make(Root, "d", TypeDir, 0o777)
	sub := e.make(d, "sub", TypeDir, 0o777)
	other := e.make(Root, "other", TypeDir, 0o777)
	require.NoError(t, e.c.SetLimit(ctx, &SetLimit{d, Usage{Bytes: 1000, Inodes: 4}}))
	f := e.make(sub, "f", TypeFile, 0o666)
	put := func(n Ino, size int) error {
		_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Slices: []Slice{{Data: make([]byte, size)}}})
		return err
	}
	require.NoError(t, put(f, 1000))
	_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: f, Append: true, Slices: []Slice{{Data: []byte("x")}}})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	require.NoError(t, put(f, 1000), "what is written over takes no more")
	s, err := e.c.Space(ctx, d)
	require.NoError(t, err)
	require.Equal(t, &Space{Usage{1000, 2}, Usage{1000, 4}}, s)

	// A tree that does not fit is not moved in.
	big := e.make(other, "big", TypeDir, 0o777)
	e.make(big, "1", TypeFile, 0o666)
	e.make(big, "2", TypeFile, 0o666)
	x := &Rename{Caller: e.as(0), Dir: other, Name: "big", ToDir: sub, ToName: "big"}
	_, err = e.c.Rename(ctx, x)
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	require.NoError(t, e.remove(big, "2", false))
	_, err = e.c.Rename(ctx, x)
	require.NoError(t, err)
	_, err = e.c.Make(ctx, &Make{Caller: e.as(0), Dir: d, Name: "x", Type: TypeFile})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)

	require.NoError(t, e.c.SetLimit(ctx, &SetLimit{Root, Usage{Bytes: 1500}}))
	require.NoError(t, put(e.file("1"), 500))
	requireFails(t, put(e.file("2"), 1), store.KindNoSpace, ReasonSpace)

	require.NoError(t, e.c.SetUserLimit(ctx, &SetUserLimit{5, Usage{Inodes: 1}}))
	_, err = e.c.Make(ctx, &Make{Caller: e.as(5), Dir: Root, Name: "mine", Type: TypeFile})
	require.NoError(t, err)
	_, err = e.c.Make(ctx, &Make{Caller: e.as(5), Dir: Root, Name: "mine too", Type: TypeFile})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	_, err = e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: f, Set: SetUID, UID: 5})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	l, err := e.c.Users(ctx, 1, 10)
	require.NoError(t, err)
	require.Equal(t, []User{{5, Space{Usage{0, 1}, Usage{0, 1}}}}, l.List)
	e.audit()
}
