package backup

import (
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
		require.NoError(t, r.Run(ctx, &Progress{}))
		var paths []string
		for _, x := range r.Names {
			paths = append(paths, x.Path)
		}
		return r, paths
	}
	must(f.Remove(ctx, &machine.Remove{Dir: sub, Name: "large"}))
	must(f.Remove(ctx, &machine.Remove{Dir: top, Name: "sub", Directory: true}))
	f.write(changed, 0, 10)

	r, paths := restore("/top", "/top")
	require.Equal(t, []string{"/top/sub", "/top/sub/large"}, paths)
	require.Len(t, r.Taken, 1)
	require.Equal(t, "/top/changed", r.Taken[0].Path)
	require.EqualValues(t, 10, must(f.Attr(ctx, changed)).Size)
	require.Equal(t, large, must(resolve(ctx, f.FS, machine.Root, "/top/sub/large")).Ino, "it is linked to the name that stayed")
	require.Equal(t, want, f.tree("/top/sub/large"))

	must(f.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "top", ToDir: machine.Root, ToName: "moved"}))
	_, paths = restore("/top/sub/large", "/top/sub/large")
	require.Equal(t, []string{"/top", "/top/sub", "/top/sub/large"}, paths)
	restore("/top", "/beside")
	require.EqualValues(t, 2, must(resolve(ctx, f.FS, machine.Root, "/beside/link")).Links)
	require.Equal(t, blobs, f.mem.Stats().Referenced)

	for dst, kind := range map[string]store.ErrKind{"/moved": store.KindExists, "/no/such": store.KindNotFound} {
		_, err := PlanRestore(ctx, f.FS, "s", "/top", dst)
		require.Equal(t, kind, store.KindOf(err))
	}
}
