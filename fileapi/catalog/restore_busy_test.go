package catalog

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// interrupted is a store that calls a function before each query.
type interrupted struct {
	store.Store
	before func(machine.Opcode)
}

func (s *interrupted) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	_, op := machine.OpenMessage(query)
	s.before(op)
	return s.Store.Ask(ctx, ns, key, query)
}

// beforeEachQuery restores once for each of the restore's queries, in a new filesystem, and runs a change before that query.
func beforeEachQuery(t *testing.T, kind string, prepare func(*shell) (RestoreOptions, func()), check func(*shell, *Restored, error)) {
	for at := 1; ; at++ {
		s := newShell(t, kind)
		o, change := prepare(s)
		queries := 0
		st := &interrupted{s.c.store, func(machine.Opcode) {
			queries++
			if queries == at {
				change()
			}
		}}
		r, err := process(st).Restore(ctx, s.f, o)
		if queries < at {
			return
		}
		check(s, r, err)
	}
}

func TestRestoreOfATreeWhoseRemovalEndsMeanwhile(t *testing.T) {
	restored := 0
	prepare := func(s *shell) (RestoreOptions, func()) {
		s.make("/d/")
		var subs []string
		for i := range 8 {
			sub := fmt.Sprintf("/d/%d/", i)
			s.make(sub, sub+"early", sub+"late")
			subs = append(subs, sub)
		}
		require.True(t, slices.ContainsFunc(subs, func(sub string) bool { return s.find(sub)+8*machine.RegionSize <= s.find("/d") }), "one is in an earlier range")
		s.as(1).listing()
		for _, sub := range subs {
			s.remove(sub + "early")
		}
		return RestoreOptions{Path: "/d", To: "/e"}, func() {
			for _, sub := range subs {
				s.remove(sub+"late", sub)
			}
			s.remove("/d/")
		}
	}
	beforeEachQuery(t, split, prepare, func(s *shell, _ *Restored, err error) {
		if store.Is(err, store.KindNotFound) { // the directory still existed
			s.restore(RestoreOptions{Path: "/d", To: "/e"})
		} else {
			require.NoError(t, err)
			restored++
		}
		require.Len(t, s.names("/e"), 8*3)
	})
	require.Greater(t, restored, 1)
}

func TestRestoreByTimeFromADirectoryThatGoesMeanwhile(t *testing.T) {
	for _, kind := range []string{whole, split} {
		for _, how := range []string{"removed", "moved"} {
			t.Run(kind+"/"+how, func(t *testing.T) {
				prepare := func(s *shell) (RestoreOptions, func()) {
					s.make("/p/", "/p/other/", "/p/d/", "/p/d/f")
					since := s.wait(time.Minute)
					s.wait(time.Minute)
					s.as(1).remove("/p/d/f")
					return RestoreOptions{Path: "/p", At: since}, func() {
						if how == "moved" {
							_, err := s.rows.Rename(ctx, &machine.Rename{Caller: s.who, Dir: s.find("/p"), Name: "d", ToDir: s.find("/p/other"), ToName: "d"})
							require.NoError(t, err)
						} else if len(s.tree("/p/d")) == 0 {
							s.remove("/p/d/")
						}
					}
				}
				beforeEachQuery(t, kind, prepare, func(s *shell, r *Restored, err error) {
					require.NoError(t, err)
					if len(r.Skipped) > 0 { // the directory went after its path was found
						require.Equal(t, []string{"/p/d/f"}, pathsOf(r.Skipped))
						s.restore(RestoreOptions{Path: "/p", At: time.UnixMilli(int64(r.At))})
					}
					names := s.names("/p")
					require.True(t, slices.Contains(names, "d/f") || slices.Contains(names, "other/d/f"), "%v", names)
				})
			})
		}
	}
}

func TestRestoreInPlaceTakesNoOlderTreeForOneThatGoesMeanwhile(t *testing.T) {
	prepare := func(s *shell) (RestoreOptions, func()) {
		s.make("/d/", "/d/older")
		s.as(1).remove("/d/older", "/d/")
		s.wait(time.Hour)
		s.make("/d/", "/d/newer")
		return RestoreOptions{Path: "/d"}, func() { s.as(2).remove("/d/newer", "/d/") }
	}
	beforeEachQuery(t, split, prepare, func(s *shell, _ *Restored, err error) {
		if store.Is(err, store.KindExists) {
			s.restore(RestoreOptions{Path: "/d"})
		} else {
			require.NoError(t, err)
		}
		require.Equal(t, []string{"newer"}, s.names("/d"))
	})
}

// The WAL is deleted between the two listings.
func TestDatabaseIsRestoredWithAWALThatGoesMeanwhile(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", dbFile, walFile)
	s.as(1).remove(dbFile)
	listings := 0
	st := &interrupted{Store: s.c.store, before: func(op machine.Opcode) {
		if op == machine.QueryRemovals {
			listings++
			if listings == 2 {
				s.remove(walFile)
			}
		}
	}}
	r, err := process(st).Restore(ctx, s.f, RestoreOptions{Path: dbFile})
	require.NoError(t, err)
	require.Equal(t, []string{dbFile, walFile}, pathsOf(r.Names))
}

func TestExpiredDirectoryCostsNoListing(t *testing.T) {
	s := newShell(t, split)
	s.make("/d/")
	dir := s.find("/d")
	removed := s.wait(2 * time.Hour)
	s.remove("/d/")
	for cutoff, want := range map[time.Time]string{removed.Add(-time.Hour): "/d", removed.Add(time.Hour): fmt.Sprintf("/(%v)", dir)} {
		p := newPaths(s.rows, store.TimeOf(cutoff))
		at, err := p.of(ctx, dir)
		require.NoError(t, err)
		require.Equal(t, want, at)
	}
}

func TestDatabaseIsNotRestoredWithoutItsLaterWAL(t *testing.T) {
	for _, gone := range [][]string{{walFile}, {walFile, "/d/"}} {
		withheld := 0
		o := RestoreOptions{Path: dbFile, To: "/copy"}
		prepare := func(s *shell) (RestoreOptions, func()) {
			s.make("/d/", dbFile, walFile)
			s.write(dbFile, walFile)
			s.as(1).remove(dbFile)
			return o, func() { s.remove(gone...) }
		}
		beforeEachQuery(t, split, prepare, func(s *shell, r *Restored, err error) {
			require.NoError(t, err)
			if len(r.Names) == 0 {
				withheld++
				require.Equal(t, []string{"/copy"}, pathsOf(r.Skipped))
				require.Equal(t, dbFile, r.Skipped[0].Source)
				r = s.restore(o)
			}
			require.Equal(t, []string{"/copy", "/copy-wal"}, append(pathsOf(r.Names), pathsOf(r.Skipped)...))
		})
		require.Positive(t, withheld)
	}
}

func TestRestoreByTimeListsTheRestOfADirectoryThatGoesMeanwhile(t *testing.T) {
	listed := 0
	prepare := func(s *shell) (RestoreOptions, func()) {
		s.make("/p/", "/p/d/", "/p/d/sub/", "/p/d/sub/a", "/p/d/b")
		_, err := s.rows.SetAttr(ctx, &machine.SetAttr{Caller: s.who, Ino: s.find("/p/d"), Set: machine.SetMode, Mode: 0o700})
		require.NoError(t, err)
		since := s.wait(time.Minute)
		s.wait(time.Minute)
		s.as(1).remove("/p/d/sub/a")
		return RestoreOptions{Path: "/p", At: since}, func() { s.remove("/p/d/sub/", "/p/d/b", "/p/d/") }
	}
	beforeEachQuery(t, split, prepare, func(s *shell, r *Restored, err error) {
		require.NoError(t, err)
		if slices.Contains(pathsOf(r.Skipped), "/p/d/b") {
			listed++
		}
		if len(r.Skipped) > 0 {
			s.restore(RestoreOptions{Path: "/p", At: time.UnixMilli(int64(r.At))})
		}
		require.Equal(t, []string{"d", "d/b", "d/sub", "d/sub/a"}, s.names("/p"))
		dir, err := s.rows.Attr(ctx, s.find("/p/d"))
		require.NoError(t, err)
		require.EqualValues(t, 0o700, dir.Mode)
	})
	require.Positive(t, listed)
}

// measured is a store that counts the bytes of the replies to its queries.
type measured struct {
	store.Store
	bytes int
}

func (s *measured) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	reply, err := s.Store.Ask(ctx, ns, key, query)
	s.bytes += len(reply)
	return reply, err
}

func TestDirectoriesThatGoDuringAListingCostNoListingEach(t *testing.T) {
	for _, kind := range []string{whole, split} {
		s := newShell(t, kind)
		var dirs []string
		for i := range 30 {
			dir := fmt.Sprintf("/%d/", i)
			s.make(dir)
			for j := range 10 {
				s.make(fmt.Sprint(dir, j))
				s.remove(fmt.Sprint(dir, j))
			}
			dirs = append(dirs, dir)
			s.wait(time.Second)
		}
		m := &measured{Store: s.c.store}
		_, err := process(m).Rows(s.f).Trash(ctx, machine.MaxPage)
		require.NoError(t, err)
		once := m.bytes

		m.bytes = 0
		list, err := process(&interrupted{m, func(op machine.Opcode) {
			if op == machine.QueryAttr && len(dirs) > 0 {
				s.wait(time.Second)
				s.remove(dirs[0])
				dirs = dirs[1:]
			}
		}}).Trash(ctx, s.f)
		require.NoError(t, err)
		require.Empty(t, dirs)
		require.Equal(t, "/29/9", list[len(list)-1].Path)
		require.Less(t, m.bytes, 2*once)
	}
}
