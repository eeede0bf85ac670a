package share

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// site has the filesystems "home" and "other". The share "src" of home is in the snapshot "s".
type site struct {
	*Service
	t *testing.T
}

var content = strings.Repeat("data", 10<<10)

func serviceOn(s store.Store) *Service {
	log := slog.New(slog.DiscardHandler)
	return &Service{Files: catalog.New(s, log), Store: s, Logger: log}
}

func newSite(t *testing.T) *site {
	s, ctx := &site{serviceOn(memstore.New(fsm.New())), t}, t.Context()
	for _, name := range []string{"home", "other"} {
		_, _, err := s.Files.Create(ctx, name, "alice", &catalog.Settings{})
		require.NoError(t, err)
	}
	_, err := s.Create(ctx, s.fs("home"), Spec{Name: "src"})
	require.NoError(t, err)
	s.in("home", func(fs *mount.FS) {
		dir, err := s.Files.Directory(ctx, s.fs("home"), "/src")
		require.NoError(t, err)
		for _, name := range []string{"a", "b"} {
			_, f, err := fs.Create(ctx, &machine.Make{Dir: dir.Ino, Name: name, Type: machine.TypeFile, Mode: 0o644}, unix.O_WRONLY)
			require.NoError(t, err)
			_, err = f.Write(ctx, []byte(content), 0)
			require.NoError(t, err)
			require.NoError(t, f.Close())
		}
	})
	_, err = s.Files.Rows(s.fs("home")).TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
	require.NoError(t, err)
	return s
}

func (s *site) fs(name string) *catalog.Filesystem {
	f, err := s.Files.Find(s.t.Context(), name)
	require.NoError(s.t, err)
	return f
}

func (s *site) in(name string, do func(*mount.FS)) {
	require.NoError(s.t, s.session(s.t.Context(), s.fs(name), func(fs *mount.FS) error { do(fs); return nil }))
}

// tree returns the paths in a filesystem outside "src", and checks the content of each file.
func (s *site) tree(name string) (paths []string) {
	ctx := s.t.Context()
	s.in(name, func(fs *mount.FS) {
		var walk func(machine.Ino, string) error
		walk = func(dir machine.Ino, at string) error {
			return eachEntry(ctx, fs, dir, func(e *machine.Entry) error {
				if e.Name == "src" {
					return nil
				}
				paths = append(paths, at+e.Name)
				if e.Type == machine.TypeDir {
					return walk(e.Ino, at+e.Name+"/")
				}
				f, err := fs.Open(ctx, &machine.Caller{}, e.Ino, unix.O_RDONLY)
				require.NoError(s.t, err)
				got := make([]byte, len(content)+1)
				n, err := f.Read(ctx, got, 0)
				require.NoError(s.t, err)
				require.True(s.t, content == string(got[:n]), at+e.Name)
				return f.Close()
			})
		}
		require.NoError(s.t, walk(machine.Root, ""))
	})
	return paths
}

func (s *site) copySpec() Spec {
	return Spec{Name: "new", MaxBytes: 1 << 20, Origin: "test", From: s.fs("home"), Snapshot: "s", Path: "src"}
}

// stalling returns a service that runs between before its nth command, and reports whether it did.
func (s *site) stalling(n int64, between func() error) (*Service, func() bool) {
	var count atomic.Int64
	return serviceOn(&memstore.Faulty{Store: s.Store, BeforeDo: func(context.Context, []byte, []byte) error {
		if count.Add(1) == n {
			return between()
		}
		return nil
	}}), func() bool { return count.Load() >= n }
}

// An attempt hangs at any of its commands while a retry runs to its end, and then goes on or dies.
func TestRetryBesideAnEarlierAttempt(t *testing.T) {
	for _, into := range []string{"home", "other"} {
		for _, dies := range []bool{false, true} {
			for n, reached := int64(1), true; reached; n++ {
				synctest.Test(t, func(t *testing.T) {
					s := newSite(t)
					interrupt := func(op func(context.Context, *Service) error) bool {
						ctx, cancel := context.WithCancel(t.Context())
						defer cancel()
						first, did := s.stalling(n, func() error {
							require.NoError(t, op(t.Context(), s.Service), "command %d", n)
							if dies {
								cancel()
							}
							return ctx.Err()
						})
						if err := op(ctx, first); err != nil && !dies {
							require.Equal(t, store.KindUnavailable, store.KindOf(err), "command %d: %v", n, err)
						}
						return did()
					}
					reached = interrupt(func(ctx context.Context, by *Service) error {
						_, err := by.Create(ctx, s.fs(into), s.copySpec())
						return err
					})
					require.Subset(t, s.tree(into), []string{"new", "new/a", "new/b"}, "command %d", n)
					space, err := s.Files.Space(t.Context(), s.fs(into), "/new")
					require.NoError(t, err)
					require.EqualValues(t, 1<<20, space.Limit.Bytes)

					reached = interrupt(func(ctx context.Context, by *Service) error { return by.Delete(ctx, s.fs(into), "new") }) || reached
					require.Empty(t, s.tree(into), "command %d", n)
					_, found, err := find(s.fs(into), "new")
					require.NoError(t, err)
					require.False(t, found)
				})
			}
		}
	}
}

func TestOnlySharesAreDeleted(t *testing.T) {
	s := newSite(t)
	s.in("home", func(fs *mount.FS) {
		_, err := fs.Make(t.Context(), &machine.Make{Dir: machine.Root, Name: "plain", Type: machine.TypeDir})
		require.NoError(t, err)
	})
	require.NoError(t, s.Delete(t.Context(), s.fs("home"), "plain"))
	require.Equal(t, []string{"plain"}, s.tree("home"))
	for _, name := range []string{"", "..", "a/b", ".hidden", strings.Repeat("x", 65)} {
		_, err := s.Create(t.Context(), s.fs("home"), Spec{Name: name})
		require.Equal(t, store.KindInvalid, store.KindOf(err), name)
	}
	missing := s.copySpec()
	missing.Snapshot = "none"
	_, err := s.Create(t.Context(), s.fs("home"), missing)
	require.Equal(t, store.KindNotFound, store.KindOf(err))
	require.Equal(t, []string{"plain"}, s.tree("home"))
}

// A mount that works alone gets write delegations, and listings omit the attributes of those inodes.
func TestDeleteBesideAnotherMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newSite(t), t.Context()
		_, err := s.Create(ctx, s.fs("other"), Spec{Name: "busy"})
		require.NoError(t, err)
		top, err := s.Files.Directory(ctx, s.fs("other"), "/busy")
		require.NoError(t, err)
		s.in("other", func(fs *mount.FS) {
			dir, err := fs.Make(ctx, &machine.Make{Dir: top.Ino, Name: "d", Type: machine.TypeDir})
			require.NoError(t, err)
			for _, name := range "abcdefgh" {
				_, err := fs.Make(ctx, &machine.Make{Dir: dir.Ino, Name: string(name), Type: machine.TypeFile})
				require.NoError(t, err)
				time.Sleep(300 * time.Millisecond)
			}
			require.NoError(t, s.Delete(ctx, s.fs("other"), "busy"))
		})
		require.Empty(t, s.tree("other"))
	})
}
