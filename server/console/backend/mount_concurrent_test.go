package backend

import (
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// actor is a mount whose helpers fail the test.
type actor struct {
	*Mount
	t *testing.T
}

// untilFreed is long enough for a removed inode to be freed.
const untilFreed = 5 * time.Minute

func withTwoMounts(t *testing.T, test func(t *testing.T, console, other actor)) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newFilesystem(t)
		cfg.Lease = 0
		test(t, actor{newMount(t, cfg), t}, actor{newMount(t, cfg), t})
	})
}

// slowed makes each command of a mount take a second.
func slowed(cfg mount.Config) mount.Config {
	cfg.Store = &memstore.Faulty{Store: cfg.Store, BeforeDo: func(context.Context, []byte, []byte) error {
		time.Sleep(time.Second)
		return nil
	}}
	return cfg
}

func (a actor) find(at string) Name {
	n, err := a.Find(a.t.Context(), at)
	require.NoError(a.t, err)
	return n
}

func (a actor) write(at, text string) {
	above, name := path.Split(at)
	dir, err := a.MakeDirs(a.t.Context(), above)
	require.NoError(a.t, err)
	_, f, err := a.Create(a.t.Context(), &machine.Make{Dir: dir.Ino, Name: name, Type: machine.TypeFile, Mode: 0o644}, syscall.O_WRONLY)
	require.NoError(a.t, err)
	_, err = f.Write(a.t.Context(), []byte(text), 0)
	require.NoError(a.t, err)
	require.NoError(a.t, f.Sync(a.t.Context()))
	require.NoError(a.t, f.Close())
}

func (a actor) read(n Name) string {
	var all []byte
	require.NoError(a.t, a.Read(a.t.Context(), n, func(c Content) (err error) {
		all, err = io.ReadAll(c)
		return err
	}))
	return string(all)
}

// fill makes eight files, slowly enough to get a write delegation for their directory.
func (a actor) fill(dir string) {
	for i := range 8 {
		a.write(fmt.Sprint(dir, "/", i), "old")
		time.Sleep(300 * time.Millisecond)
	}
}

func (a actor) walk(at string) (all []Name) {
	require.NoError(a.t, a.Walk(a.t.Context(), a.find(at), func(n Name) error {
		require.NotNil(a.t, n.Attr, n.Path)
		all = append(all, n)
		return nil
	}))
	return all
}

func (a actor) move(from, to string) Name {
	n, err := a.Move(a.t.Context(), a.find(from), to)
	require.NoError(a.t, err)
	return n
}

func (a actor) deleteAll(names []Name) {
	for _, n := range slices.Backward(names) {
		require.NoError(a.t, a.Delete(a.t.Context(), n))
	}
}

func (a actor) clone(names ...Name) error {
	var sources []backup.Source
	for _, n := range names {
		sources = append(sources, backup.Source{Ino: n.Ino, Name: n.Path + ".copy"})
	}
	_, err := backup.CloneAll(a.t.Context(), a.FS, sources, "", &backup.Progress{})
	return err
}

func TestWalkADelegatedFolder(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.fill("d")
		require.Len(t, console.walk(""), 10)
	})
}

func TestWalkWhileFoldersChange(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		for _, dir := range []string{"first", "removed", "rebuilt"} {
			other.fill(dir)
		}
		var got []string
		require.NoError(t, console.Walk(t.Context(), console.find(""), func(n Name) error {
			if n.Path == "first" {
				other.deleteAll(other.walk("")[1:])
				other.write("rebuilt/new", "new")
				time.Sleep(untilFreed)
			}
			got = append(got, n.Path)
			return nil
		}))
		require.Equal(t, []string{"", "first", "rebuilt", "rebuilt/new"}, got)
	})
}

func TestCopyADelegatedFolder(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.fill("d/busy")
		require.NoError(t, console.clone(console.find("d")))
		require.Len(t, other.walk("d.copy"), 10)
		require.Equal(t, "old", other.read(other.find("d.copy/busy/7")))
	})
}

func TestCopyARewrittenFile(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.write("a", "old")
		n := console.find("a")
		other.write("a", "new and longer")
		require.NoError(t, console.clone(n))
		require.Equal(t, "new and longer", other.read(other.find("a.copy")))
	})
}

func TestCopyWhileEntriesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newFilesystem(t)
		console, other := actor{newMount(t, slowed(cfg)), t}, actor{newMount(t, cfg), t}
		for i := range 600 { // more than a page
			other.write(fmt.Sprintf("d/%03d", i), "old")
		}
		sources := []backup.Source{{Ino: console.find("d").Ino, Name: "copy"}}
		var progress backup.Progress
		copied := make(chan error)
		go func() {
			_, err := backup.CloneAll(t.Context(), console.FS, sources, "", &progress)
			copied <- err
		}()
		for progress.Inodes.Load() < 3 {
			time.Sleep(100 * time.Millisecond)
		}
		other.move("d/000", "d/000~")
		other.write("d/000", "saved")
		other.move("d/500", "d/renamed")
		other.write("d/501", "new and longer")
		other.deleteAll([]Name{other.find("d/502"), other.find("d/503")})
		other.write("d/502", "replaced")
		require.NoError(t, <-copied)
		require.Len(t, other.walk("copy"), 1+599)
		for name, want := range map[string]string{"000": "old", "500": "old", "501": "new and longer", "502": "replaced"} {
			require.Equal(t, want, other.read(other.find("copy/"+name)), name)
		}
	})
}

func TestCopiesAppearTogether(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.write("a", "1")
		other.write("deleted", "2")
		a, deleted := console.find("a"), console.find("deleted")
		other.deleteAll([]Name{deleted})
		time.Sleep(untilFreed)
		require.Error(t, console.clone(a, deleted))
		require.Len(t, other.walk(""), 2)

		_, err := other.Link(t.Context(), &machine.Link{Ino: a.Ino, Dir: machine.Root, Name: "b"})
		require.NoError(t, err)
		require.NoError(t, console.clone(a, console.find("b")))
		require.Equal(t, other.find("a.copy").Ino, other.find("b.copy").Ino)
	})
}

func TestReadJoinsNoTwoVersions(t *testing.T) {
	old := strings.Repeat("a", 1<<20)
	for text, want := range map[string]error{old + "appended": nil, strings.Repeat("b", 1<<20): errRewritten, "b" + old: errRewritten} {
		withTwoMounts(t, func(t *testing.T, console, other actor) {
			other.write("a", old)
			var got strings.Builder
			err := console.Read(t.Context(), console.find("a"), func(c Content) error {
				_, err := io.CopyN(&got, c, 1000)
				require.NoError(t, err)
				other.write("a", text)
				_, err = io.Copy(&got, c)
				return err
			})
			require.Equal(t, want, err)
			require.Equal(t, want == nil, got.Len() == len(old))
		})
	}
}

func TestNewFoldersNeverBelongToRoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newFilesystem(t)
		other := actor{newMount(t, cfg), t}
		_, err := other.SetAttr(t.Context(), &machine.SetAttr{Ino: machine.Root, Set: machine.SetUID, UID: 1000})
		require.NoError(t, err)
		console := newMount(t, slowed(cfg))
		made := make(chan error, 1)
		go func() {
			_, err := console.MakeDirs(t.Context(), "a/b")
			made <- err
		}()
		for len(made) == 0 {
			time.Sleep(300 * time.Millisecond)
			for _, n := range other.walk("") {
				require.EqualValues(t, 1000, n.UID, n.Path)
			}
		}
		require.NoError(t, <-made)
	})
}

func TestParallelFoldersInAReadOnlyParent(t *testing.T) {
	for delay := time.Duration(0); delay < 8*time.Second; delay += 700 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			cfg := newFilesystem(t)
			fast := actor{newMount(t, cfg), t}
			_, err := fast.SetAttr(t.Context(), &machine.SetAttr{Ino: machine.Root, Set: machine.SetUID | machine.SetMode, UID: 1000, Mode: 0o555})
			require.NoError(t, err)
			slow := newMount(t, slowed(cfg))
			made := make(chan error, 1)
			go func() {
				_, err := slow.MakeDirs(t.Context(), "a")
				made <- err
			}()
			time.Sleep(delay)
			upload(t, fast.Mount, "a/file")
			require.NoError(t, <-made)
			owners := map[string]uint32{}
			for _, n := range fast.walk("") {
				owners[n.Path] = n.UID
			}
			require.Equal(t, map[string]uint32{"": 1000, "a": 1000, "a/file": 1000}, owners, "after %v", delay)
		})
	}
}

func TestDeleteLeavesWhatWasMovedAway(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.fill("tmp/job")
		names := console.walk("tmp")
		other.move("tmp/job", "results")
		for _, n := range names[1:] {
			require.Equal(t, machine.ReasonName, store.ReasonOf(console.Delete(t.Context(), n)), n.Path)
		}
		other.fill("tmp/job")
		require.Equal(t, store.KindConflict, store.KindOf(console.Delete(t.Context(), names[2])))
		require.Len(t, other.walk("results"), 9)
		require.Len(t, other.walk("tmp/job"), 9)
	})
}

func TestDeleteGoesOnAfterASave(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.fill("d")
		names := console.walk("d")
		upload(t, other.Mount, "d/3")
		console.deleteAll(names)
		require.Len(t, other.walk(""), 1)
	})
}

func TestDeleteKeepsOnlyFoldersWithNewFiles(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		for _, dir := range []string{"a", "b", "c", "rebuilt"} {
			other.write(dir+"/file", "old")
		}
		names := console.walk("")[1:]
		other.write("b/file~", "new")
		other.deleteAll([]Name{other.find("c/file")})
		other.deleteAll(other.walk("rebuilt"))
		other.write("rebuilt/file", "new")
		deleted, kept, err := console.DeleteAll(t.Context(), names)
		require.NoError(t, err)
		require.Equal(t, 4, deleted)
		require.Equal(t, 2, kept)
		require.Len(t, other.walk(""), 5)
		require.Equal(t, "new", other.read(other.find("b/file~")))
	})
}

func TestAReplacementIsNotMoved(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.write("a", "old")
		n := console.move("a", "b")
		other.move("b", "b.1")
		other.write("b", "new")
		_, err := console.Move(t.Context(), n, "a")
		require.Equal(t, store.KindConflict, store.KindOf(err))
		require.Equal(t, "new", other.read(other.find("b")))
	})
}

func TestReadAfterTheNameChanged(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.fill("d")
		moved, replaced, deleted := console.find("d/0"), console.find("d/1"), console.find("d/2")
		other.move("d/0", "elsewhere")
		other.deleteAll([]Name{replaced, deleted})
		other.write("d/1", "new")
		time.Sleep(untilFreed)
		require.Equal(t, "old", console.read(moved))
		require.Equal(t, "new", console.read(replaced))
		require.Equal(t, machine.ReasonName, store.ReasonOf(console.Read(t.Context(), deleted, nil)))
	})
}

func TestUploadKeepsALaterChangeOfPermissions(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		other.write("a", "old")
		for _, uid := range []uint32{1000, 0} {
			u := begin(t, console.Mount, "a")
			_, err := other.SetAttr(t.Context(), &machine.SetAttr{Ino: other.find("a").Ino, Set: machine.SetMode | machine.SetUID, Mode: 0o600, UID: uid})
			require.NoError(t, err)
			require.NoError(t, u.Complete(t.Context(), 0))
			require.Equal(t, uid, other.find("a").UID)
			require.EqualValues(t, 0o600, other.find("a").Mode)
		}
	})
}

func TestCompletionMayBeRepeated(t *testing.T) {
	withTwoMounts(t, func(t *testing.T, console, other actor) {
		u, aborted := begin(t, console.Mount, "a"), begin(t, console.Mount, "a")
		require.NoError(t, aborted.Abort(t.Context()))
		require.NoError(t, u.Complete(t.Context(), 0))
		u.Mount = other.Mount
		require.NoError(t, u.Complete(t.Context(), 0))
		require.Error(t, aborted.Complete(t.Context(), 0))
	})
}
