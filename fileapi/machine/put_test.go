package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

func to(path string) Path { return Path{Root, strings.Split(path, "/")} }

func (e *env) put(x *Put) *Attr {
	a, err := e.c.Put(ctx, x)
	require.NoError(e.t, err)
	return a
}

// drop removes what a path leads to; one that ends in "/" is a directory.
func (e *env) drop(path string) error {
	name, directory := strings.CutSuffix(path, "/")
	return e.c.Drop(ctx, &Drop{Path: to(name), Directory: directory})
}

func (e *env) open(path string) (*File, error) {
	return e.c.OpenPath(ctx, &OpenPath{Path: to(path), Len: MaxSize})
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
	who := By{1000, 1000}
	first := e.put(&Put{By: who, Path: to("a/b/c"), Data: []byte("old"), Tag: "t", Xattrs: []Xattr{{"user.x", []byte("1")}}})
	require.Equal(t, uint16(0o644), first.Mode)
	require.Equal(t, who, By{first.UID, first.GID})
	_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(1000), Ino: first.Ino, Set: SetMode, Mode: 0o4600})
	require.NoError(t, err)
	_, err = e.c.Link(ctx, &Link{Caller: e.as(0), Ino: first.Ino, Dir: Root, Name: "other"})
	require.NoError(t, err)

	second := e.put(&Put{Path: to("a/b/c"), Data: []byte("newer")})
	require.NotEqual(t, first.Ino, second.Ino)
	require.Equal(t, who, By{second.UID, second.GID}, "the owner stays")
	require.Equal(t, uint16(0o600), second.Mode, "and the mode, but for the set-id bits")
	require.Equal(t, "newer", e.text("a/b/c"))
	require.Equal(t, "old", e.text("other"), "other names keep the old file")
	f, err := e.open("other")
	require.NoError(t, err)
	require.Equal(t, "t", f.Tag)
	require.Equal(t, []Xattr{{"user.x", []byte("1")}}, f.Xattrs)
	f, err = e.open("a/b/c")
	require.NoError(t, err)
	require.Empty(t, f.Tag)
	require.Empty(t, f.Xattrs, "they were the old file's")
	e.audit()
}

// A tag is true of the bytes that it came with, and of no others.
func TestTagsGoWithTheBytes(t *testing.T) {
	e := newEnv(t)
	change := map[string]func(n Ino) error{
		"write": func(n Ino) error {
			_, err := e.c.Write(ctx, &Write{Caller: e.as(0), Ino: n, Slices: []Slice{{Data: []byte("x")}}})
			return err
		},
		"truncate": func(n Ino) error {
			_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: n, Set: SetSize, Size: 1})
			return err
		},
		"punch": func(n Ino) error {
			_, err := e.c.Punch(ctx, &Punch{Caller: e.as(0), Ino: n, Len: 1})
			return err
		},
	}
	for name, f := range change {
		n := e.put(&Put{Path: to(name), Data: []byte("data"), Tag: "tag"}).Ino
		_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: n, Set: SetMode | SetMtime, Mode: 0o640, Mtime: 5})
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
	dir := e.make(Root, "dir", TypeDir, 0o755)
	e.make(dir, "file", TypeFile, 0o644)
	e.make(Root, "link", TypeSymlink, 0)
	e.make(Root, "open", TypeDir, 0o777)
	was := e.attr(Root)
	bob := By{7, 7}
	for _, x := range []struct {
		put    Put
		kind   store.ErrKind
		reason string
	}{
		{Put{Path: to("dir")}, store.KindInvalid, ReasonIsDir},
		{Put{Path: to("link")}, store.KindInvalid, ReasonType},
		{Put{Path: to("link/x")}, store.KindInvalid, ReasonNotDir},
		{Put{Path: to("dir/file/x")}, store.KindInvalid, ReasonNotDir},
		{Put{Path: to("new/../x")}, store.KindInvalid, ReasonArgument},
		{Put{Path: to("new//x")}, store.KindInvalid, ReasonArgument},
		{Put{Path: to("new/" + strings.Repeat("x", 256))}, store.KindTooLarge, ReasonLong},
		{Put{By: bob, Path: to("dir/new")}, store.KindDenied, ReasonAccess},
		{Put{By: bob, Path: to("dir/a/b/new")}, store.KindDenied, ReasonAccess},
		{Put{By: bob, Path: to("dir/file")}, store.KindDenied, ReasonAccess},
		{Put{Path: to("new/x"), Xattrs: []Xattr{{"trusted.x", nil}}}, store.KindInvalid, ReasonSupport},
		{Put{Path: to("dir/file"), Directory: true}, store.KindInvalid, ReasonNotDir},
		{Put{Path: to("dir/file"), Expected: Expected{&State{}}}, store.KindConflict, ReasonVersion},
		{Put{Path: to("new/x"), Expected: Expected{&State{Root, 1}}}, store.KindConflict, ReasonVersion},
	} {
		_, err := e.c.Put(ctx, &x.put)
		requireFails(t, err, x.kind, x.reason)
	}
	require.Equal(t, was, e.attr(Root), "nothing changed")
	e.audit()
}

// A file is replaced only by who may write to it, though the directory is his.
func TestPutNeedsTheFileToo(t *testing.T) {
	e := newEnv(t)
	e.make(Root, "readable", TypeFile, 0o644)
	_, err := e.c.Put(ctx, &Put{By: By{7, 7}, Path: to("readable")})
	requireFails(t, err, store.KindDenied, ReasonAccess)
}

func TestExpected(t *testing.T) {
	e := newEnv(t)
	a := e.put(&Put{Path: to("f"), Data: []byte("1"), Expected: Expected{&State{}}})
	state := Expected{&State{a.Ino, a.Data}}
	b := e.put(&Put{Path: to("f"), Data: []byte("2"), Expected: state})
	requireFails(t, e.c.Drop(ctx, &Drop{Path: to("f"), Expected: state}), store.KindConflict, ReasonVersion)
	require.NoError(t, e.c.Drop(ctx, &Drop{Path: to("f"), Expected: Expected{&State{b.Ino, b.Data}}}))
	e.audit()
}

// Directories that were made for a path go with the last that is in them, if a Drop takes that.
func TestImpliedDirectories(t *testing.T) {
	for _, mounted := range []bool{true, false} {
		e := newEnv(t)
		if !mounted {
			require.NoError(t, e.c.CloseSession(ctx, &CloseSession{e.first}))
			e.reap()
		}
		e.put(&Put{Path: to("keep/a/b/1")})
		e.put(&Put{Path: to("keep/a/2")})
		e.put(&Put{Path: to("keep"), Directory: true})
		require.NoError(t, e.drop("keep/a/b/1"))
		_, err := e.open("keep/a/b")
		requireFails(t, err, store.KindNotFound, ReasonName)
		require.NoError(t, e.drop("keep/a/2"))
		_, err = e.open("keep/a")
		requireFails(t, err, store.KindNotFound, ReasonName)
		f, err := e.open("keep")
		require.NoError(t, err)
		require.False(t, f.Implied)
		e.audit()

		e.put(&Put{Path: to("keep/x")})
		require.NoError(t, e.drop("keep/"), "it is implied from now on")
		f, err = e.open("keep")
		require.NoError(t, err)
		require.True(t, f.Implied)
		require.NoError(t, e.drop("keep/x"))
		require.Empty(t, e.names(Root))
		e.reap()
		require.Zero(t, e.attr(Root).Size)
		e.audit()
	}
}

func TestDirectoriesThatOthersEmptyStay(t *testing.T) {
	e := newEnv(t)
	e.put(&Put{Path: to("a/f")})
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
	top := e.make(Root, "top", TypeDir, 0o777)
	e.put(&Put{By: By{7, 7}, Path: to("top/a/f")})
	_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: top, Set: SetMode, Mode: 0o755})
	require.NoError(t, err)
	require.NoError(t, e.c.Drop(ctx, &Drop{By: By{7, 7}, Path: to("top/a/f")}))
	require.Equal(t, []string{"a"}, e.names(top))
	e.audit()
}

// New directories of one command inherit from each other.
func TestPathsInherit(t *testing.T) {
	e := newEnv(t)
	top := e.make(Root, "top", TypeDir, 0o777|ModeSetGID)
	_, err := e.c.SetAttr(ctx, &SetAttr{Caller: e.as(0), Ino: top, Set: SetMode | SetGID, Mode: 0o777 | ModeSetGID, GID: 50})
	require.NoError(t, err)
	def := acl{{aclOwner, 7, aclNobody}, {aclUser, 7, 9}, {aclGroup, 5, aclNobody}, {aclMask, 7, aclNobody}, {aclOther, 0, aclNobody}}
	_, err = e.c.SetXattr(ctx, &SetXattr{Caller: e.as(0), Ino: top, Name: xattrDefault, Value: def.format()})
	require.NoError(t, err)
	f := e.put(&Put{By: By{7, 7}, Path: to("top/a/b/f"), Data: []byte("x")})
	require.Equal(t, uint32(50), f.GID)
	_, err = e.c.Access(ctx, &Caller{UID: 9, GID: 9}, f.Ino, MayWrite)
	require.NoError(t, err, "the ACL came down")
	_, err = e.c.Access(ctx, &Caller{UID: 10, GID: 10}, f.Ino, MayRead)
	requireFails(t, err, store.KindDenied, ReasonAccess)
	again := e.put(&Put{By: By{9, 9}, Path: to("top/a/b/f")})
	require.Equal(t, uint32(7), again.UID)
	_, err = e.c.Access(ctx, &Caller{UID: 9, GID: 9}, again.Ino, MayWrite)
	require.NoError(t, err, "and stays with the name")
	e.audit()
}

// A mount that has something open that a Put replaces, and has not said so yet, keeps it.
func TestReplacedFilesStayForMounts(t *testing.T) {
	e := newEnv(t)
	old := e.put(&Put{Path: to("f"), Data: []byte("old")})
	e.put(&Put{Path: to("f"), Data: []byte("new")})
	require.NoError(t, e.drop("f"))
	m, err := e.c.Map(ctx, old.Ino, 0, 10)
	require.NoError(t, err)
	require.Equal(t, "old", string(m.Chunks[0].Extents[0].Data))
}

func TestPutRecallsLeases(t *testing.T) {
	e := newEnv(t)
	_, err := e.c.Lease(ctx, &Lease{Caller: e.as(0), Inos: []Ino{Root}})
	require.NoError(t, err)
	_, err = e.c.Put(ctx, &Put{Path: to("f")})
	requireFails(t, err, store.KindConflict, ReasonRecall)
	require.NoError(t, e.c.Yield(ctx, &Yield{e.first, []Ino{Root}}))
	e.put(&Put{Path: to("f")})
	e.audit()
}

func TestPutAfterTheEnd(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.c.End(ctx, &End{Force: true}))
	_, err := e.c.Put(ctx, &Put{Path: to("f")})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
	requireFails(t, e.drop("f"), store.KindNotFound, ReasonDeleted)
	_, err = e.c.Stage(ctx, &Stage{Keep: 1})
	requireFails(t, err, store.KindNotFound, ReasonDeleted)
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
			require.NoError(t, e.c.CloseSession(ctx, &CloseSession{e.first}))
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
				_, err := e.c.Put(ctx, &Put{Path: to(k), Data: []byte(text)})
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
				_, err := e.c.Put(ctx, &Put{Path: to(k), Directory: true})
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
				_, err := e.c.TakeSnapshot(ctx, &TakeSnapshot{Name: fmt.Sprint(e.now.UnixNano())})
				require.NoError(t, err)
			},
			"reap": func(*rapid.T) { e.reap() },
			"": func(t *rapid.T) {
				require.Equal(t, slices.Sorted(maps.Keys(keys)), e.listAll(ListPaths{Max: 5}))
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
