package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

func (s *site) inUse(share string) bool {
	err := s.CheckUnused(s.t.Context(), s.fs("home"), share)
	require.True(s.t, err == nil || store.Is(err, store.KindConflict), "%v", err)
	return err != nil
}

func TestShareIsInUseUntilItsSessionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		x, err := s.Create(t.Context(), s.fs("home"), Spec{Name: "src2"})
		require.NoError(t, err)
		_, err = s.Files.Rows(s.fs("home")).OpenSession(t.Context(), &machine.OpenSession{Host: catalog.SessionHost("worker", x.AccessPoint), Lease: 15_000})
		require.NoError(t, err)
		require.True(t, s.inUse("src2"))
		require.False(t, s.inUse("src"))
		require.False(t, s.inUse("missing"))
		for range 2 {
			time.Sleep(time.Minute)
			require.True(t, s.inUse("src2"), "the cluster may have been away")
		}
		require.False(t, s.inUse("src2"))
	})
}

func TestMountOfTheWholeFilesystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newSite(t), t.Context()
		_, err := s.Create(ctx, s.fs("home"), Spec{Name: "home"})
		require.NoError(t, err)
		s.in("home", func(*mount.FS) { require.False(t, s.inUse("home")) })
		fs, err := mount.Open(ctx, mount.Config{Store: s.Store, FS: s.fs("home").NS, Host: "laptop", Logger: s.Logger})
		require.NoError(t, err)
		defer func() { require.NoError(t, fs.Close(ctx)) }()
		require.True(t, s.inUse("home"))
		require.False(t, s.inUse("src"))

		dir, err := s.Files.Directory(ctx, s.fs("home"), "/src")
		require.NoError(t, err)
		_, f, err := fs.Create(ctx, &machine.Make{Dir: dir.Ino, Name: "open", Type: machine.TypeFile, Mode: 0o644}, unix.O_WRONLY)
		require.NoError(t, err)
		defer f.Close()
		time.Sleep(time.Minute)
		require.True(t, s.inUse("src"))
		require.ErrorContains(t, s.CheckUnused(ctx, s.fs("home"), "src"), "laptop has files open or locked, which may be in any share")
	})
}
