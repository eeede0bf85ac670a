package catalog

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// write makes files longer, which sets their modification time.
func (s *shell) write(names ...string) {
	for _, name := range names {
		a, err := locate(ctx, s.rows, name)
		require.NoError(s.t, err)
		_, err = s.rows.SetAttr(ctx, &machine.SetAttr{
			Caller: s.who, Ino: a.Ino, Set: machine.SetSize | machine.SetMtime, Size: a.Size + 1, Mtime: s.wait(0).UnixNano(),
		})
		require.NoError(s.t, err)
	}
}

func (s *shell) names(dir string) []string { return slices.Sorted(maps.Keys(s.tree(dir))) }

// unknown has processes that the mount cannot identify do the next removals.
func (s *shell) unknown() *shell {
	s.by = machine.Remover{}
	return s
}

// Each case begins with a database and a recovery file that holds something.
func TestRestoreNeverUndoesATransaction(t *testing.T) {
	const db, journal, wal, notes = "/d/db", "/d/db-journal", "/d/db-wal", "/d/notes"
	for _, c := range []struct {
		name, recovery string
		do             func(*shell)
		path           string // "": /d, since the start
		back, listed   []string
	}{
		{name: "commit beside a live database", recovery: journal, back: []string{notes}, do: func(s *shell) {
			s.write(db)
			s.as(1).creating().remove(journal)
			s.as(2).remove(notes)
		}},
		{name: "checkpoint by another process", recovery: wal, back: []string{db}, do: func(s *shell) {
			s.write(db)
			s.as(1).remove(wal)
			s.as(2).remove(db)
		}},
		{name: "later writes", recovery: wal, back: []string{db}, do: func(s *shell) {
			s.as(1).remove(wal)
			s.wait(time.Minute)
			s.write(db)
			s.as(2).remove(db)
		}},
		{name: "commit by the remover", recovery: journal, path: "/d", back: []string{"/d", db, notes}, do: func(s *shell) {
			s.write(db)
			s.as(1).creating().remove(journal, db, notes, "/d/")
		}},
		{name: "commit by an unknown process", recovery: journal, path: "/d", back: []string{"/d", db, notes}, listed: []string{journal}, do: func(s *shell) {
			s.write(db)
			s.unknown().remove(journal, db, notes, "/d/")
		}},
		{name: "hot journal", recovery: journal, path: "/d", back: []string{"/d", db, journal, notes}, do: func(s *shell) {
			s.write(db)
			s.unknown().remove(db, journal, notes, "/d/")
		}},
		{name: "WAL that was removed first", recovery: wal, path: "/d", back: []string{"/d", db, wal, notes}, do: func(s *shell) {
			s.as(1).listing().remove(wal, db, notes, "/d/")
		}},
		{name: "WAL that its creator removes", recovery: wal, back: []string{db, wal}, do: func(s *shell) {
			s.as(1).creating().remove(wal, db)
		}},
		{name: "database by its own path", recovery: wal, path: db, back: []string{db, wal}, do: func(s *shell) {
			s.as(1).remove(db, wal)
		}},
		{name: "WAL without its database", recovery: wal, listed: []string{wal}, do: func(s *shell) {
			s.as(1).remove(wal)
		}},
		{name: "journal by its own path", recovery: journal, path: journal, listed: []string{journal}, do: func(s *shell) {
			s.as(1).creating().remove(journal)
		}},
		{name: "WAL of a later database", recovery: wal, path: db, listed: []string{db}, do: func(s *shell) {
			s.as(1).remove(db, wal)
			s.make(wal)
			s.write(wal)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newShell(t, whole)
			s.make("/d/", db, c.recovery, notes)
			s.write(db, c.recovery)
			o := RestoreOptions{Path: c.path}
			if c.path == "" {
				o = RestoreOptions{Path: "/d", At: s.wait(time.Second)}
			}
			c.do(s)
			r := s.restore(o)
			require.ElementsMatch(t, c.back, pathsOf(r.Names))
			require.Equal(t, c.listed, pathsOf(r.Skipped))
			for _, x := range r.Skipped {
				if x.Source != "" {
					require.Len(t, s.restore(RestoreOptions{Path: x.Source, To: x.Path + ".restored"}).Names, 1)
				}
			}
		})
	}
}

func TestRestoreAfterOthersEmptiedTheDirectory(t *testing.T) {
	for name, remove := range map[string]func(*shell){
		"a process for each entry": func(s *shell) {
			s.as(1).remove("/d/.hidden")
			s.as(2).remove("/d/a")
			s.as(3).listing().remove("/d/sub/b", "/d/sub/c", "/d/sub/")
			s.as(4).remove("/d/")
		},
		"rm -r d/*, then rm -r d": func(s *shell) {
			s.as(1).remove("/d/a", "/d/sub/b", "/d/sub/c", "/d/sub/")
			s.as(2).listing().remove("/d/.hidden", "/d/")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShell(t, whole)
			s.make("/d/", "/d/.hidden", "/d/a", "/d/sub/", "/d/sub/b", "/d/sub/c")
			want := s.tree("/d")
			remove(s)
			require.Empty(t, s.restore(RestoreOptions{Path: "/d"}).Skipped)
			require.Equal(t, want, s.tree("/d"))
		})
	}
}

func TestRestoreListsWhatMayBePartOfTheRemoval(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", "/d/a", "/d/sub/", "/d/sub/b")
	s.as(1).remove("/d/a", "/d/sub/b", "/d/sub/")
	s.wait(30 * time.Second)
	s.as(2).remove("/d/")
	require.Equal(t, []string{"/d/a", "/d/sub"}, pathsOf(s.restore(RestoreOptions{Path: "/d"}).Skipped))
}

// Only os.RemoveAll continues a removal with a new listing.
func TestRemovalThatListsAgain(t *testing.T) {
	for _, c := range []struct {
		names            int
		pause            time.Duration
		undone, doubtful int
	}{
		{removalBatch, time.Second, removalBatch + 2, 0},
		{removalBatch, 2 * time.Minute, 2, 0},
		{1000, time.Second, 2, 1000},
		{10, time.Second, 2, 0},
	} {
		var tree []*Removed
		add := func(name string, at time.Duration, listed uint64) *Removed {
			x := &Removed{Removal: machine.Removal{Removed: store.Time((time.Hour + at).Milliseconds()), Dir: 1, Name: name}}
			x.Attr.Type = machine.TypeFile
			x.Remover = machine.Remover{Process: 1, Listed: listed, Step: listed + uint64(len(tree)) + 1}
			tree = append(tree, x)
			return x
		}
		for i := range c.names {
			add(fmt.Sprint(i), 0, 1)
		}
		add("last", c.pause, 5000)
		top := add("d", c.pause, 5000)
		top.Dir = 2
		top.Attr = machine.Attr{Ino: 1, Type: machine.TypeDir}
		r := removalOf(top, tree)
		require.Len(t, r.undone, c.undone)
		require.Len(t, r.doubtful, c.doubtful)
	}
}

func TestRestoreSaysThatPartHasLeftTheTrash(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", "/d/a", "/d/b")
	s.as(1).listing().remove("/d/a")
	require.NoError(t, s.c.EmptyTrash(ctx, s.f))
	s.wait(time.Second)
	s.by.Step += 2_000_000
	s.remove("/d/b", "/d/")
	for _, at := range []time.Time{time.UnixMilli(1), {}} {
		r := s.restore(RestoreOptions{Path: "/d", At: at, DryRun: !at.IsZero()})
		require.Equal(t, []RestoredName{{Path: "/d", Type: machine.TypeDir, Reason: reasonExpired}}, r.Skipped)
	}

	s.as(2).listing().remove("/d/b", "/d/")
	require.Empty(t, s.restore(RestoreOptions{Path: "/d"}).Skipped, "this removal began later")
}

func TestRestoreSinceATimeTakesTheVersionThatWasDeleted(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", "/d/f")
	at := s.wait(time.Second)
	s.make("/d/edit")
	edited := s.find("/d/edit")
	_, err := s.rows.Rename(ctx, &machine.Rename{Caller: s.who, Dir: s.find("/d"), Name: "edit", ToDir: s.find("/d"), ToName: "f"})
	require.NoError(t, err)
	s.as(1).remove("/d/f")
	require.Empty(t, s.restore(RestoreOptions{Path: "/d", At: at}).Skipped)
	require.Equal(t, edited, s.find("/d/f"))

	s.as(2).remove("/d/f")
	s.make("/d/f")
	s.as(3).remove("/d/f")
	require.Equal(t, []string{"/d/f"}, pathsOf(s.restore(RestoreOptions{Path: "/d", At: at}).Skipped))
	require.Equal(t, edited, s.find("/d/f"))
	require.Equal(t, []string{"f"}, s.names("/d"))
}

func TestRestoreSinceATimeCountsNoScratchDirectory(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", "/d/f")
	at := s.wait(time.Second)
	scratch := "/d/" + machine.ScratchPrefix + "COPY/"
	s.make(scratch, "/d/lock")
	s.as(1).creating().remove(scratch, "/d/lock")
	s.as(2).remove("/d/f")
	require.Equal(t, 1, s.restore(RestoreOptions{Path: "/d", At: at}).Left, "the trash shows only /d/lock")
	require.Equal(t, []string{"f"}, s.names("/d"))
}
