package raftgroup

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// guardWith returns a serving guard whose file system gives inject's errors, and why it tripped.
func guardWith(inject func(errorfs.Op) error) (*guardFS, *error) {
	var cause error
	g := newGuardFS(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(inject)), func(err error) { cause = err })
	g.serving.Store(true)
	return g, &cause
}

func TestGuardWaitsOutAShortage(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EDQUOT} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			g, cause := guardWith(func(errorfs.Op) error {
				calls++
				if calls%3 != 0 {
					return errno
				}
				return nil
			})
			f, err := g.Create("log", vfs.WriteCategoryUnspecified)
			require.NoError(t, err)
			_, err = f.Write([]byte("a"))
			require.NoError(t, err)
			_, err = f.WriteAt([]byte("b"), 1)
			require.NoError(t, errors.Join(err, g.Rename("log", "1.sst")))
			_, err = g.OpenDir("")
			require.NoError(t, err)
			f, err = g.Open("1.sst")
			require.NoError(t, err)
			got := make([]byte, 2)
			_, err = f.ReadAt(got, 0)
			require.NoError(t, errors.Join(err, *cause))
			require.Equal(t, "ab", string(got))
		})
	}
}

func TestGuardNeverRepeatsASync(t *testing.T) {
	syncs := 0
	g, cause := guardWith(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileSync {
			return nil
		}
		syncs++
		return syscall.EDQUOT
	})
	f, err := g.Create("log", vfs.WriteCategoryUnspecified)
	require.NoError(t, errors.Join(err, f.Sync(), f.Sync()))
	require.ErrorIs(t, *cause, syscall.EDQUOT)
	require.Equal(t, 1, syncs)
}

func TestGuardStopsWaitingWithItsHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, cause := guardWith(func(errorfs.Op) error { return syscall.EMFILE })
		time.AfterFunc(time.Second, func() { g.serving.Store(false) })
		_, err := g.Create("log", vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		require.ErrorIs(t, *cause, syscall.EMFILE)
	})
}
