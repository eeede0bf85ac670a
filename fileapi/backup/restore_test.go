package backup

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestRestoreFromSnapshot(t *testing.T) {
	f := newFiles(t, false)
	top := f.make(machine.Root, "top", machine.TypeDir)
	sub := f.make(top, "sub", machine.TypeDir)
	large := f.make(sub, "large", machine.TypeFile)
	f.write(large, 0, 1<<20)
	must(f.Link(ctx, &machine.Link{Ino: large, Dir: top, Name: "link"}))
	changed := f.make(top, "changed", machine.TypeFile)
	f.snapshot()
	want, blobs := f.tree("/top/sub/large"), f.mem.Stats().Referenced
	restore := func(src, dst string) (*Restore, []string) {
		r := must(PlanRestore(ctx, f.FS, "s", src, dst))
		require.NoError(t, r.Run(ctx, &Progress{}, nil))
		var paths []string
		for _, x := range r.Names() {
			paths = append(paths, x.Path)
		}
		return r, paths
	}
	must(f.Remove(ctx, &machine.Remove{Dir: sub, Name: "large"}))
	must(f.Remove(ctx, &machine.Remove{Dir: top, Name: "sub", Directory: true}))
	f.write(changed, 0, 10)

	r, paths := restore("/top", "/top")
	require.Equal(t, []string{"/top/sub", "/top/sub/large"}, paths)
	require.Len(t, r.Skipped, 1)
	require.Equal(t, "/top/changed", r.Skipped[0].Path)
	require.EqualValues(t, 10, must(f.Attr(ctx, changed)).Size)
	require.Equal(t, large, must(resolve(ctx, f.FS, machine.Root, "/top/sub/large")).Ino, "it is linked to the name that stayed")
	require.Equal(t, want, f.tree("/top/sub/large"))

	must(f.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "top", ToDir: machine.Root, ToName: "moved"}))
	_, paths = restore("/top/sub/large", "/top/sub/large")
	require.Equal(t, []string{"/top", "/top/sub", "/top/sub/large"}, paths)
	restore("/top", "/beside")
	require.EqualValues(t, 2, must(resolve(ctx, f.FS, machine.Root, "/beside/link")).Links)
	require.Equal(t, blobs, f.mem.Stats().Referenced)

	for dst, kind := range map[string]store.ErrKind{"/moved": store.KindExists, "/no/such": store.KindNotFound, "/.snapshots": store.KindInvalid} {
		_, err := PlanRestore(ctx, f.FS, "s", "/top", dst)
		require.Equal(t, kind, store.KindOf(err))
	}
}

// restore restores a path in place from the snapshot "s", and returns what it has restored and skipped.
func (f *files) restore(at string) (restored, skipped []string) {
	r := must(PlanRestore(ctx, f.FS, "s", at, at))
	require.NoError(f.t, r.Run(ctx, &Progress{}, func(ctx context.Context, dir string, quota machine.Usage) error {
		return f.rows.SetLimit(ctx, &machine.SetLimit{Dir: must(resolve(ctx, f.FS, machine.Root, dir)).Ino, Limit: quota})
	}))
	for _, x := range r.Names() {
		restored = append(restored, x.Path)
	}
	for _, x := range r.Skipped {
		skipped = append(skipped, x.Path)
	}
	return restored, skipped
}

func (f *files) remove(dir machine.Ino, names ...string) {
	for _, name := range names {
		require.NoError(f.t, discard(ctx, f.FS, dir, name))
	}
}

func (f *files) names(dir machine.Ino) (all []string) {
	for _, e := range must(f.Entries(ctx, dir, 0, machine.MaxPage, false)).List {
		all = append(all, e.Name)
	}
	return all
}

func TestRestoreSkipsWhatExceedsAQuota(t *testing.T) {
	for _, size := range []int{1000, 100_000} { // copied, and shared
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			f := newFiles(t, false)
			d := f.make(machine.Root, "d", machine.TypeDir)
			names := []string{"a", "db", "db-wal", "z"}
			for _, name := range names {
				f.write(f.make(d, name, machine.TypeFile), 0, size)
			}
			f.snapshot().remove(d, names...)
			require.NoError(t, f.rows.SetLimit(ctx, &machine.SetLimit{Dir: d, Limit: machine.Usage{Bytes: uint64(size) * 5 / 2}}))
			restored, skipped := f.restore("/d")
			require.Equal(t, []string{"/d/a", "/d/z"}, restored)
			require.Equal(t, []string{"/d/db", "/d/db-wal"}, skipped)
			require.Equal(t, []string{"a", "z"}, f.names(d))
		})
	}
}

func TestRestoreKeepsQuotasAndOtherLinks(t *testing.T) {
	f := newFiles(t, false)
	d := f.make(machine.Root, "d", machine.TypeDir)
	quota := machine.Usage{Bytes: 1 << 20, Inodes: 7}
	require.NoError(t, f.rows.SetLimit(ctx, &machine.SetLimit{Dir: f.make(d, "q", machine.TypeDir), Limit: quota}))
	same, changed := f.make(d, "same", machine.TypeFile), f.make(d, "changed", machine.TypeFile)
	must(f.Link(ctx, &machine.Link{Ino: same, Dir: machine.Root, Name: "same"}))
	must(f.Link(ctx, &machine.Link{Ino: changed, Dir: machine.Root, Name: "changed"}))
	f.snapshot().remove(machine.Root, "d")
	f.write(changed, 0, 10)

	_, skipped := f.restore("/d")
	require.Empty(t, skipped)
	at := func(path string) *machine.Attr { return must(resolve(ctx, f.FS, machine.Root, path)) }
	require.Equal(t, quota, must(f.rows.Space(ctx, at("/d/q").Ino)).Limit)
	require.Equal(t, same, at("/d/same").Ino)
	require.Zero(t, at("/d/changed").Size)
}

func TestRestoreKeepsADatabaseAndItsWALTogether(t *testing.T) {
	f := newFiles(t, false)
	f.write(f.make(machine.Root, "db", machine.TypeFile), 0, 10)
	f.write(f.make(machine.Root, "db-wal", machine.TypeFile), 0, 10)
	f.snapshot().remove(machine.Root, "db-wal")
	for _, at := range []string{"/", "/db-wal"} {
		restored, skipped := f.restore(at)
		require.Empty(t, restored)
		require.Equal(t, []string{"/db-wal"}, skipped)
	}

	f.remove(machine.Root, "db")
	f.write(f.make(machine.Root, "db-wal", machine.TypeFile), 0, 20)
	restored, skipped := f.restore("/db")
	require.Empty(t, restored, "the WAL is of another state")
	require.Equal(t, []string{"/db"}, skipped)

	f.remove(machine.Root, "db-wal")
	f.restore("/db")
	require.Equal(t, []string{"db", "db-wal"}, f.names(machine.Root))
}
