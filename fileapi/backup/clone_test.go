package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestClone(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		f := newFiles(t, encrypted).large(2)
		f.write(f.made[1], 3<<30, 1<<20)
		want, blobs := f.odd().snapshot().tree("/"), f.mem.Stats().Referenced
		clone := func(src, dst string) error { return Clone(ctx, f.FS, "s", src, dst, &Progress{}) }
		require.Equal(t, store.KindExists, store.KindOf(clone("/large", "/dir")))
		require.Equal(t, store.KindExists, store.KindOf(clone("/large", "/")))
		require.Equal(t, store.KindNotFound, store.KindOf(clone("/nothing", "/new")))
		require.Equal(t, store.KindNotFound, store.KindOf(clone("/large", "/nothing/new")))
		require.Equal(t, want, f.tree("/"))

		require.NoError(t, clone("/", "/dir/all")) // into itself, and below a default ACL
		require.NoError(t, clone("/large", "/one"))
		require.Equal(t, f.tree("/large"), f.tree("/one"))
		require.Equal(t, blobs, f.mem.Stats().Referenced)
		require.Len(t, f.tree("/"), 2*len(want)+1)
		f.write(f.made[1], 1, 100)
		require.Equal(t, want, f.tree("/dir/all"))
	}
}
