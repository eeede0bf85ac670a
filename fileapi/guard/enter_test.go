package guard

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// The first mount of an access point creates its directory even if another mount holds a lease
// on the parent: it waits for the recall instead of failing.
func TestCreationInfoWaitsForRecall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		w := newWorld(t, catalog.AccessPoint{ID: "fsap-new", Path: "/x", Create: &catalog.Owner{UID: 7, GID: 8, Mode: 0o750}})
		root := []machine.Ino{machine.Root}
		_, err := w.inside.Lease(ctx, &machine.Lease{Caller: w.super, Inos: root})
		require.NoError(t, err)

		entered := make(chan error, 1)
		go func() {
			_, _, err := w.guard.Enter(ctx, w.alice, origin(), "home", "fsap-new")
			entered <- err
		}()
		synctest.Wait()
		notices, err := w.inside.Notices(ctx, w.super.Session)
		require.NoError(t, err)
		require.Equal(t, root, notices.Recalled)
		require.NoError(t, w.inside.Yield(ctx, &machine.Yield{Session: w.super.Session, Inos: root}))
		require.NoError(t, <-entered)

		a, err := w.inside.Lookup(ctx, &w.super, machine.Root, "x")
		require.NoError(t, err)
		require.Equal(t, []uint32{7, 8, 0o750}, []uint32{a.UID, a.GID, uint32(a.Mode)})
	})
}
