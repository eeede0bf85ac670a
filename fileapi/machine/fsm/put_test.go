package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func to(path string) machine.Path {
	return machine.Path{Dir: machine.Root, Names: strings.Split(path, "/")}
}

func (e *env) put(x *machine.Put) *machine.Attr {
	a, err := e.c.Put(ctx, x)
	require.NoError(e.t, err)
	return a
}

// drop removes what a path leads to; one that ends in "/" is a directory.
func (e *env) drop(path string) error {
	name, directory := strings.CutSuffix(path, "/")
	return e.c.Drop(ctx, &machine.Drop{Path: to(name), Directory: directory})
}

func (e *env) open(path string) (*machine.File, error) {
	return e.c.OpenPath(ctx, &machine.OpenPath{Path: to(path), Len: machine.MaxSize})
}

// text returns the bytes of a file that are in its rows.
func (e *env) text(path string) string {
	f, err := e.open(path)
	require.NoError(e.t, err)
	out := make([]byte, f.Size)
	for _, k := range f.Map.Chunks {
		for _, x := range k.Extents {
			copy(out[x.Off:], x.Data)
		}
	}
	return string(out)
}

func TestPutIsWhole(t *testing.T) {
	e := newEnv(t)
	who := machine.By{UID: 1000, GID: 1000}
	first := e.put(&machine.Put{By: who, Path: to("a/b/c"), Data: []byte("old"), Tag: "t", Xattrs: []machine.Xattr{{Name: "user.x", Value: []byte("1")}}})
	require.Equal(t, uint16(0o644), first.Mode)
	require.Equal(t, who, machine.By{UID: first.UID, GID: first.GID})
	_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(1000), Ino: first.Ino, Set: machine.SetMode, Mode: 0o4600})
	require.NoError(t, err)
	_, err = e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: first.Ino, Dir: machine.Root, Name: "other"})
	require.NoError(t, err)

	second := e.put(&machine.Put{Path: to("a/b/c"), Data: []byte("newer")})
	require.NotEqual(t, first.Ino, second.Ino)
	require.Equal(t, who, machine.By{UID: second.UID, GID: second.GID}, "the owner stays")
	require.Equal(t, uint16(0o600), second.Mode, "and the mode, but for the set-id bits")
	require.Equal(t, "newer", e.text("a/b/c"))
	require.Equal(t, "old", e.text("other"), "other names keep the old file")
	f, err := e.open("other")
	require.NoError(t, err)
	require.Equal(t, "t", f.Tag)
	require.Equal(t, []machine.Xattr{{Name: "user.x", Value: []byte("1")}}, f.Xattrs)
	f, err = e.open("a/b/c")
	require.NoError(t, err)
	require.Empty(t, f.Tag)
	require.Empty(t, f.Xattrs, "they were the old file's")
	e.audit()
}

// A tag is true of the bytes that it came with, and of no others.
func TestTagsGoWithTheBytes(t *testing.T) {
	e := newEnv(t)
	change := map[string]func(n machine.Ino) error{
		"write": func(n machine.Ino) error {
			_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: []machine.Slice{{Data: []byte("x")}}})
			return err
		},
		"truncate": func(n machine.Ino) error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetSize, Size: 1})
			return err
		},
		"punch": func(n machine.Ino) error {
			_, err := e.c.Punch(ctx, &machine.Punch{Caller: e.as(0), Ino: n, Len: 1})
			return err
		},
	}
	for name, f := range change {
		n := e.put(&machine.Put{Path: to(name), Data: []byte("data"), Tag: "tag"}).Ino
		_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetMode | machine.SetMtime, Mode: 0o640, Mtime: 5})
		require.NoError(t, err)
		got, err := e.open(name)
		require.NoError(t, err)
		require.Equal(t, "tag", got.Tag)
		require.NoError(t, f(n))
		got, err = e.open(name)
		require.NoError(t, err)
		require.Empty(t, got.Tag, name)
	}
	e.audit()
}

func TestPutRefused(t *testing.T) {
	e := newEnv(t)
	dir := e.make(machine.Root, "dir", machine.TypeDir, 0o755)
	e.make(dir, "file", machine.TypeFile, 0o644)
	e.make(machine.Root, "link", machine.TypeSymlink, 0)
	e.make(machine.Root, "open", machine.TypeDir, 0o777)
	was := e.attr(machine.Root)
	bob := machine.By{UID: 7, GID: 7}
	for _, x := range []struct {
		put    machine.Put
		kind   store.ErrKind
		reason string
	}{
		{machine.Put{Path: to("dir")}, store.KindInvalid, machine.ReasonIsDir},
		{machine.Put{Path: to("link")}, store.KindInvalid, machine.ReasonType},
		{machine.Put{Path: to("link/x")}, store.KindInvalid, machine.ReasonNotDir},
		{machine.Put{Path: to("dir/file/x")}, store.KindInvalid, machine.ReasonNotDir},
		{machine.Put{Path: to("new/../x")}, store.KindInvalid, machine.ReasonArgument},
		{machine.Put{Path: to("new//x")}, store.KindInvalid, machine.ReasonArgument},
		{machine.Put{Path: to("new/" + strings.Repeat("x", 256))}, store.KindTooLarge, machine.ReasonLong},
		{machine.Put{By: bob, Path: to("dir/new")}, store.KindDenied, machine.ReasonAccess},
		{machine.Put{By: bob, Path: to("dir/a/b/new")}, store.KindDenied, machine.ReasonAccess},
		{machine.Put{By: bob, Path: to("dir/file")}, store.KindDenied, machine.ReasonAccess},
		{machine.Put{Path: to("new/x"), Xattrs: []machine.Xattr{{Name: "trusted.x", Value: nil}}}, store.KindInvalid, machine.ReasonSupport},
		{machine.Put{Path: to("dir/file"), Directory: true}, store.KindInvalid, machine.ReasonNotDir},
		{machine.Put{Path: to("dir/file"), Expected: machine.Expected{State: &machine.State{}}}, store.KindConflict, machine.ReasonVersion},
		{machine.Put{Path: to("new/x"), Expected: machine.Expected{State: &machine.State{Ino: machine.Root, Data: 1}}}, store.KindConflict, machine.ReasonVersion},
	} {
		_, err := e.c.Put(ctx, &x.put)
		requireFails(t, err, x.kind, x.reason)
	}
	require.Equal(t, was, e.attr(machine.Root), "nothing changed")
	e.audit()
}

// A file is replaced only by who may write to it, though the directory is his.
func TestPutNeedsTheFileToo(t *testing.T) {
	e := newEnv(t)
	e.make(machine.Root, "readable", machine.TypeFile, 0o644)
	_, err := e.c.Put(ctx, &machine.Put{By: machine.By{UID: 7, GID: 7}, Path: to("readable")})
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
}

func TestExpected(t *testing.T) {
	e := newEnv(t)
	a := e.put(&machine.Put{Path: to("f"), Data: []byte("1"), Expected: machine.Expected{State: &machine.State{}}})
	state := machine.Expected{State: &machine.State{Ino: a.Ino, Data: a.Data}}
	b := e.put(&machine.Put{Path: to("f"), Data: []byte("2"), Expected: state})
	requireFails(t, e.c.Drop(ctx, &machine.Drop{Path: to("f"), Expected: state}), store.KindConflict, machine.ReasonVersion)
	require.NoError(t, e.c.Drop(ctx, &machine.Drop{Path: to("f"), Expected: machine.Expected{State: &machine.State{Ino: b.Ino, Data: b.Data}}}))
	e.audit()
}

// Directories that were made for a path go with the last that is in them, if a Drop takes that.
func TestImpliedDirectories(t *testing.T) {
	for _, mounted := range []bool{true, false} {
		e := newEnv(t)
		if !mounted {
			require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
			e.reap()
		}
		e.put(&machine.Put{Path: to("keep/a/b/1")})
		e.put(&machine.Put{Path: to("keep/a/2")})
		e.put(&machine.Put{Path: to("keep"), Directory: true})
		require.NoError(t, e.drop("keep/a/b/1"))
		_, err := e.open("keep/a/b")
		requireFails(t, err, store.KindNotFound, machine.ReasonName)
		require.NoError(t, e.drop("keep/a/2"))
		_, err = e.open("keep/a")
		requireFails(t, err, store.KindNotFound, machine.ReasonName)
		f, err := e.open("keep")
		require.NoError(t, err)
		require.False(t, f.Implied)
		e.audit()

		e.put(&machine.Put{Path: to("keep/x")})
		require.NoError(t, e.drop("keep/"), "it is implied from now on")
		f, err = e.open("keep")
		require.NoError(t, err)
		require.True(t, f.Implied)
		require.NoError(t, e.drop("keep/x"))
		require.Empty(t, e.names(machine.Root))
		e.reap()
		require.Zero(t, e.attr(machine.Root).Size)
		e.audit()
	}
}

func TestDirectoriesThatOthersEmptyStay(t *testing.T) {
	e := newEnv(t)
	e.put(&machine.Put{Path: to("a/f")})
	a, err := e.open("a")
	require.NoError(t, err)
	require.True(t, a.Implied)
	require.NoError(t, e.remove(a.Ino, "f", false))
	a, err = e.open("a")
	require.NoError(t, err)
	require.False(t, a.Implied)
}

// Who may not remove a directory leaves it.
func TestDropStopsWhereItMay(t *testing.T) {
	e := newEnv(t)
	top := e.make(machine.Root, "top", machine.TypeDir, 0o777)
	e.put(&machine.Put{By: machine.By{UID: 7, GID: 7}, Path: to("top/a/f")})
	_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: top, Set: machine.SetMode, Mode: 0o755})
	require.NoError(t, err)
	require.NoError(t, e.c.Drop(ctx, &machine.Drop{By: machine.By{UID: 7, GID: 7}, Path: to("top/a/f")}))
	require.Equal(t, []string{"a"}, e.names(top))
	e.audit()
}

// New directories of one command inherit from each other.
func TestPathsInherit(t *testing.T) {
	e := newEnv(t)
	top := e.make(machine.Root, "top", machine.TypeDir, 0o777|machine.ModeSetGID)
	_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: top, Set: machine.SetMode | machine.SetGID, Mode: 0o777 | machine.ModeSetGID, GID: 50})
	require.NoError(t, err)
	def := machine.ACL{{Tag: machine.ACLOwner, Perm: 7, ID: machine.ACLNobody}, {Tag: machine.ACLUser, Perm: 7, ID: 9}, {Tag: machine.ACLGroup, Perm: 5, ID: machine.ACLNobody}, {Tag: machine.ACLMask, Perm: 7, ID: machine.ACLNobody}, {Tag: machine.ACLOther, Perm: 0, ID: machine.ACLNobody}}
	_, err = e.c.SetXattr(ctx, &machine.SetXattr{Caller: e.as(0), Ino: top, Name: machine.XattrDefault, Value: def.Format()})
	require.NoError(t, err)
	f := e.put(&machine.Put{By: machine.By{UID: 7, GID: 7}, Path: to("top/a/b/f"), Data: []byte("x")})
	require.Equal(t, uint32(50), f.GID)
	_, err = e.c.Access(ctx, &machine.Caller{UID: 9, GID: 9}, f.Ino, machine.MayWrite)
	require.NoError(t, err, "the ACL came down")
	_, err = e.c.Access(ctx, &machine.Caller{UID: 10, GID: 10}, f.Ino, machine.MayRead)
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	again := e.put(&machine.Put{By: machine.By{UID: 9, GID: 9}, Path: to("top/a/b/f")})
	require.Equal(t, uint32(7), again.UID)
	_, err = e.c.Access(ctx, &machine.Caller{UID: 9, GID: 9}, again.Ino, machine.MayWrite)
	require.NoError(t, err, "and stays with the name")
	e.audit()
}

// A mount that has something open that a Put replaces, and has not said so yet, keeps it.
func TestReplacedFilesStayForMounts(t *testing.T) {
	e := newEnv(t)
	old := e.put(&machine.Put{Path: to("f"), Data: []byte("old")})
	e.put(&machine.Put{Path: to("f"), Data: []byte("new")})
	require.NoError(t, e.drop("f"))
	m, err := e.c.Map(ctx, old.Ino, 0, 10)
	require.NoError(t, err)
	require.Equal(t, "old", string(m.Chunks[0].Extents[0].Data))
}

func TestPutRecallsLeases(t *testing.T) {
	e := newEnv(t)
	_, err := e.c.Lease(ctx, &machine.Lease{Caller: e.as(0), Inos: []machine.Ino{machine.Root}})
	require.NoError(t, err)
	_, err = e.c.Put(ctx, &machine.Put{Path: to("f")})
	requireFails(t, err, store.KindConflict, machine.ReasonRecall)
	require.NoError(t, e.c.Yield(ctx, &machine.Yield{Session: e.first, Inos: []machine.Ino{machine.Root}}))
	e.put(&machine.Put{Path: to("f")})
	e.audit()
}

func TestPutAfterTheEnd(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.c.End(ctx, &machine.End{Force: true}))
	_, err := e.c.Put(ctx, &machine.Put{Path: to("f")})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
	requireFails(t, e.drop("f"), store.KindNotFound, machine.ReasonDeleted)
	_, err = e.c.Stage(ctx, &machine.Stage{Keep: 1})
	requireFails(t, err, store.KindNotFound, machine.ReasonDeleted)
}

// TestPutModel holds paths against a bucket: keys with contents, of which none is the beginning
// of another's path. Directories come and go with what is in them.
func TestPutModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := newEnvInAnyLayout(t)
		if rapid.Bool().Draw(t, "trash") {
			e.setTrash(testKeep)
		}
		if rapid.Bool().Draw(t, "nobody mounts") {
			require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
			e.reap()
		}
		e.s.LoseReplies(rapid.IntRange(0, 20).Draw(t, "lost replies"))
		keys := map[string]string{}
		key := rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 1, 4), func(names []string) string { return strings.Join(names, "/") })
		blocked := func(path string) bool {
			for k := range keys {
				if k == path || strings.HasPrefix(path, k+"/") {
					return true
				}
			}
			return false
		}
		holds := func(dir string) bool {
			for k := range keys {
				if strings.HasPrefix(k, dir) {
					return true
				}
			}
			return false
		}
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				k, text := key.Draw(t, "key"), rapid.StringN(0, 5, -1).Draw(t, "text")
				_, err := e.c.Put(ctx, &machine.Put{Path: to(k), Data: []byte(text)})
				_, there := keys[k]
				if bad := holds(k+"/") || !there && blocked(k); bad {
					require.Equal(t, store.KindInvalid, store.KindOf(err))
					return
				}
				require.NoError(t, err)
				keys[k] = text
			},
			"put directory": func(t *rapid.T) {
				k := key.Draw(t, "key")
				_, err := e.c.Put(ctx, &machine.Put{Path: to(k), Directory: true})
				if blocked(k) {
					require.Equal(t, store.KindInvalid, store.KindOf(err))
					return
				}
				require.NoError(t, err)
				keys[k+"/"] = ""
			},
			"drop": func(t *rapid.T) {
				k := key.Draw(t, "key") + rapid.SampledFrom([]string{"", "/"}).Draw(t, "directory")
				err := e.drop(k)
				if _, there := keys[k]; there {
					require.NoError(t, err)
				}
				delete(keys, k)
			},
			"snapshot": func(t *rapid.T) {
				_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: fmt.Sprint(e.now.UnixNano())})
				require.NoError(t, err)
			},
			"reap": func(*rapid.T) { e.reap() },
			"": func(t *rapid.T) {
				require.Equal(t, slices.Sorted(maps.Keys(keys)), e.listAll(machine.ListPaths{Max: 5}))
				for k, text := range keys {
					if !strings.HasSuffix(k, "/") {
						require.Equal(t, text, e.text(k))
					}
				}
			},
		})
		e.audit()
	})
}
