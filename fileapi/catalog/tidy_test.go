package catalog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

// The mount dies and nothing changes afterwards, so only due times lead to the trash's end.
func TestTheTrashOfAnIdleFilesystemExpires(t *testing.T) {
	for _, kind := range []string{whole, split, old} {
		synctest.Test(t, func(t *testing.T) {
			s := newShell(t, kind)
			require.NoError(t, s.rows.SetTrash(ctx, &machine.SetTrash{Keep: uint64((3 * time.Hour).Milliseconds())}))
			s.make("/app/", "/app/db")
			s.remove("/app/db")
			s.c.store.(*memstore.Store).SetClock(time.Now)
			go s.c.Run(t.Context())
			trashAfter := func(d time.Duration) []Removed {
				time.Sleep(d)
				trash, err := s.c.Trash(ctx, s.f)
				require.NoError(t, err)
				return trash
			}
			require.Len(t, trashAfter(170*time.Minute), 1, kind)
			require.Empty(t, trashAfter(30*time.Minute), kind)
			due, err := s.rows.ReapDue(ctx)
			require.NoError(t, err)
			require.True(t, due == 0 || kind == split && due.Std().After(time.Now()), "%s: due at %v", kind, due.Std())
		})
	}
}
