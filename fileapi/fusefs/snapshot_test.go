package fusefs

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// snapshotted returns a mount, a client that takes snapshots of what it has, and where the
// blobs are.
func snapshotted(t *testing.T) (*mount.FS, *machine.Client, *memstore.Store) {
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	rows := machine.NewClient(mem, ns)
	_, err := rows.Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	fs, err := mount.Open(t.Context(), mount.Config{Store: mem, FS: ns, Host: "test"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, fs.Close(context.Background())) })
	return fs, rows, mem
}

// TestSnapshots changes all that is in a mount, and finds it in a snapshot as it was.
func TestSnapshots(t *testing.T) {
	fs, rows, mem := snapshotted(t)
	root := mounted(t, fs)
	d, old := filepath.Join(root, "d"), time.Date(2020, 1, 2, 3, 4, 5, 6, time.Local)
	large := make([]byte, 5<<20)
	copy(large[4<<20:], "something")
	require.NoError(t, os.Mkdir(d, 0o750))
	require.NoError(t, os.WriteFile(filepath.Join(d, "large"), large, 0o640))
	require.NoError(t, os.WriteFile(filepath.Join(d, "small"), []byte("small"), 0o600))
	require.NoError(t, os.Symlink("small", filepath.Join(d, "link")))
	require.NoError(t, os.Chtimes(filepath.Join(d, "small"), old, old))
	_, err := rows.TakeSnapshot(t.Context(), &machine.TakeSnapshot{Name: "s"})
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(filepath.Join(d, "small"), []byte("other, longer"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(d, "new"), nil, 0o600))
	require.NoError(t, os.Remove(filepath.Join(d, "large")))
	require.NoError(t, os.Remove(filepath.Join(d, "link")))
	require.NoError(t, os.Rename(d, filepath.Join(root, "e")))

	require.Equal(t, []string{"e"}, namesIn(t, root), "no listing has it")
	require.Equal(t, []string{"s"}, namesIn(t, filepath.Join(root, snapshots)))
	was := filepath.Join(root, snapshots, "s", "d")
	require.Equal(t, []string{"large", "link", "small"}, namesIn(t, was))
	require.Equal(t, "small", readFile(t, filepath.Join(was, "link")))
	require.Equal(t, string(large), readFile(t, filepath.Join(was, "large")))
	i, err := os.Stat(filepath.Join(was, "small"))
	require.NoError(t, err)
	require.Equal(t, []any{os.FileMode(0o600), int64(5), old}, []any{i.Mode(), i.Size(), i.ModTime()})

	requireReadOnly(t, was)
	out := t.TempDir()
	for _, to := range []string{out, root} {
		b, err := exec.Command("cp", "--archive", was, to).CombinedOutput()
		require.NoError(t, err, "%s", b)
		b, err = exec.Command("diff", "--recursive", was, filepath.Join(to, "d")).CombinedOutput()
		require.NoError(t, err, "%s", b)
	}
	requireShared(t, mem, filepath.Join(was, "large"), filepath.Join(root, "shared"))
	require.NoError(t, rows.DeleteSnapshot(t.Context(), &machine.DeleteSnapshot{Name: "s"}))
	require.Empty(t, namesIn(t, filepath.Join(root, snapshots)))
	_, err = os.Stat(was)
	require.ErrorIs(t, err, os.ErrNotExist)
}

// requireShared copies a file within a mount, and finds no new blobs in the copy.
func requireShared(t *testing.T, mem *memstore.Store, from, to string) {
	f, err := os.Open(from)
	require.NoError(t, err)
	defer f.Close()
	g, err := os.Create(to)
	require.NoError(t, err)
	defer g.Close()
	before := mem.Stats().Referenced
	n, err := io.Copy(g, f)
	require.NoError(t, err)
	require.Equal(t, before, mem.Stats().Referenced, "%d bytes", n)
}

func namesIn(t *testing.T, dir string) []string {
	all, err := os.ReadDir(dir)
	require.NoError(t, err)
	names := []string{}
	for _, e := range all {
		names = append(names, e.Name())
	}
	return names
}

// requireReadOnly tries to change a directory of a snapshot and the file "small" in it, which
// can be locked all the same.
func requireReadOnly(t *testing.T, dir string) {
	small := filepath.Join(dir, "small")
	f, err := os.Open(small)
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, unix.Flock(int(f.Fd()), unix.LOCK_SH))
	require.NoError(t, unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}))
	_, err = os.OpenFile(small, os.O_WRONLY, 0)
	for what, err := range map[string]error{
		"open": err, "make": os.Mkdir(filepath.Join(dir, "new"), 0o755), "remove": os.Remove(small),
		"chmod": os.Chmod(small, 0o644), "truncate": os.Truncate(small, 0),
		"snapshot": os.Mkdir(filepath.Join(dir, "../../new"), 0o755),
	} {
		require.ErrorIs(t, err, syscall.EROFS, what)
	}
}

// A mount of one directory leads to what that directory was.
func TestSnapshotsOfAMountedDirectory(t *testing.T) {
	fs, rows, _ := snapshotted(t)
	require.NoError(t, os.MkdirAll(filepath.Join(mounted(t, fs), "a/b"), 0o755))
	_, err := rows.TakeSnapshot(t.Context(), &machine.TakeSnapshot{Name: "s"})
	require.NoError(t, err)
	a, err := rows.Lookup(t.Context(), &machine.Caller{}, machine.Root, "a")
	require.NoError(t, err)
	s, err := Mount(t.TempDir(), fs, Options{Root: a.Ino})
	require.NoError(t, err)
	names := namesIn(t, filepath.Join(s.Dir(), snapshots, "s"))
	_, err = os.Stat(filepath.Join(s.Dir(), "b", snapshots))
	require.NoError(t, s.Unmount())
	require.Equal(t, []string{"b"}, names)
	require.ErrorIs(t, err, os.ErrNotExist, "only the root leads there")
}
