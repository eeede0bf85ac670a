package catalog

import (
	"fmt"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

const dbFile, journalFile, walFile, indexFile = "/d/db", "/d/db-journal", "/d/db-wal", "/d/db-shm"

// processKinds start a process as each kind of mount sees it.
var processKinds = map[string]func(s *shell, process uint32) *shell{
	"known":   (*shell).as,
	"hidden":  func(s *shell, _ uint32) *shell { return s.as(machine.HiddenProcess) },
	"unknown": func(s *shell, _ uint32) *shell { return s.unknown() },
}

// removeLocked deletes recovery files as SQLite does.
func (s *shell) removeLocked(names ...string) {
	x := &machine.SetLock{Ino: s.find(dbFile), Lock: machine.Lock{Session: s.who.Session, Kind: machine.LockPOSIX, Write: true, End: 9}}
	_, err := s.rows.SetLock(ctx, x)
	require.NoError(s.t, err)
	s.remove(names...)
	x.Unlock = true
	_, err = s.rows.SetLock(ctx, x)
	require.NoError(s.t, err)
}

func (s *shell) rename(from, to string) {
	_, err := s.rows.Rename(ctx, &machine.Rename{Caller: s.who, Dir: s.dirOf(from), Name: path.Base(from), ToDir: s.dirOf(to), ToName: path.Base(to)})
	require.NoError(s.t, err)
}

// eachRestore plans every restore that brings the database back, and passes on the database's new path.
func (s *shell) eachRestore(since time.Time, check func(r *Restored, database string)) {
	for o, database := range map[RestoreOptions]string{
		{Path: "/d"}: dbFile, {Path: "/d", At: since}: dbFile, {Path: "/d", To: "/e"}: "/e/db", {Path: "/d", At: since, To: "/e"}: "/e/db",
		{Path: dbFile}: dbFile, {Path: dbFile, At: since}: dbFile, {Path: dbFile, To: "/copy"}: "/copy",
	} {
		o.DryRun = true
		r := s.restore(o)
		require.Contains(s.t, pathsOf(r.Names), database, "%+v", o)
		check(r, database)
	}
}

func TestLiveRecoveryFilesComeBackInAnyOrder(t *testing.T) {
	journalOrders := [][]string{{dbFile, journalFile}, {journalFile, dbFile}}
	walOrders := [][]string{
		{dbFile, walFile, indexFile}, {dbFile, indexFile, walFile}, {walFile, dbFile, indexFile},
		{walFile, indexFile, dbFile}, {indexFile, dbFile, walFile}, {indexFile, walFile, dbFile},
	}
	for state, c := range map[string]struct {
		writes []string
		idle   time.Duration
		orders [][]string
	}{
		"WAL":                {[]string{dbFile, walFile}, 0, walOrders},
		"WAL copied in part": {[]string{walFile, dbFile}, 0, walOrders},
		"journal":            {[]string{dbFile, journalFile}, 0, journalOrders},
		"journal of a crash": {[]string{journalFile, dbFile}, time.Minute, journalOrders},
	} {
		for kind, start := range processKinds {
			for _, order := range c.orders {
				for _, oneProcess := range []bool{true, false} {
					t.Run(fmt.Sprint(state, kind, order, oneProcess), func(t *testing.T) {
						s := newShell(t, whole)
						s.make("/d/")
						s.make(c.orders[0]...)
						s.write(c.writes...)
						since := s.wait(c.idle)
						start(s, 1).listing()
						for i, name := range append(order, "/d/") {
							if !oneProcess {
								start(s, uint32(2+i))
							}
							s.remove(name)
						}
						s.eachRestore(since, func(r *Restored, database string) {
							require.Contains(t, pathsOf(r.Names), database+c.orders[0][1][len(dbFile):])
							require.Empty(t, r.Skipped)
						})
					})
				}
			}
		}
	}
}

func TestSpentRecoveryFilesNeverComeBack(t *testing.T) {
	for _, files := range [][]string{{journalFile}, {indexFile, walFile}, {walFile}} {
		for kind, start := range processKinds {
			for _, slow := range []time.Duration{0, time.Minute} {
				for _, layout := range []string{whole, split} {
					t.Run(fmt.Sprint(files, kind, slow, layout), func(t *testing.T) {
						s := newShell(t, layout)
						since := s.wait(0)
						s.make("/d/", dbFile)
						s.make(files...)
						s.write(append(files, dbFile)...)
						s.wait(slow)
						start(s, 1).removeLocked(files...)
						start(s, 1).listing().remove(dbFile, "/d/")
						s.eachRestore(since, func(r *Restored, database string) {
							require.Equal(t, database, r.Names[len(r.Names)-1].Path)
							if kind == "unknown" && files[0] == journalFile { // or rm -r met a transaction
								require.Equal(t, []string{database + "-journal"}, pathsOf(r.Skipped))
							} else {
								require.Empty(t, r.Skipped)
							}
						})
					})
				}
			}
		}
	}
}

// Each case begins with a database and a live WAL, and must list a name instead of mixing two states.
func TestRestoreJoinsNoDatabaseWithAnotherWAL(t *testing.T) {
	for name, c := range map[string]struct {
		do           func(*shell)
		to           string
		back, listed []string
	}{
		"the WAL was never deleted": {to: "/copy", back: []string{"/copy"}, listed: []string{"/copy-wal"}, do: func(s *shell) {
			s.remove(dbFile)
		}},
		"the WAL waits in place": {back: []string{dbFile}, do: func(s *shell) { s.remove(dbFile) }},
		"a new database used the WAL": {to: "/copy", back: []string{"/copy"}, listed: []string{"/copy-wal"}, do: func(s *shell) {
			s.rename("/other", dbFile)
			s.write(walFile)
			s.removeLocked(walFile)
		}},
		"a new database used the WAL and left": {listed: []string{dbFile}, do: func(s *shell) {
			s.remove(dbFile)
			s.rename("/other", dbFile)
			s.write(walFile)
			s.rename(dbFile, "/other")
		}},
		"a new database discarded the WAL": {to: "/copy", back: []string{"/copy", "/copy-wal"}, do: func(s *shell) {
			s.remove(dbFile)
			s.make(dbFile)
			s.as(2).creating().remove(walFile)
			s.make(walFile)
			s.write(walFile)
		}},
		"an older database took the name": {back: []string{dbFile}, listed: []string{walFile}, do: func(s *shell) {
			s.remove(dbFile, walFile)
			s.rename("/other", dbFile)
			s.remove(dbFile)
		}},
		"the database was swapped": {back: []string{dbFile}, listed: []string{walFile}, do: func(s *shell) {
			s.remove(walFile)
			s.rename(dbFile, "/aside")
			s.rename("/other", dbFile)
			s.as(2).remove(dbFile)
		}},
		"the database went on under a link": {back: []string{dbFile}, listed: []string{walFile}, do: func(s *shell) {
			s.link(dbFile, "/link")
			s.remove(dbFile, walFile)
			s.wait(time.Second)
			s.write("/link")
		}},
		"the WAL went long before": {back: []string{dbFile}, listed: []string{walFile}, do: func(s *shell) {
			s.remove(walFile)
			s.wait(time.Hour)
			s.remove(dbFile)
		}},
	} {
		for kind, start := range processKinds {
			t.Run(name+"/"+kind, func(t *testing.T) {
				s := newShell(t, whole)
				s.make("/other", "/d/", dbFile, walFile)
				s.write(dbFile, walFile)
				c.do(start(s, 1))
				r := s.restore(RestoreOptions{Path: dbFile, To: c.to})
				require.Equal(t, c.back, pathsOf(r.Names))
				require.Equal(t, c.listed, pathsOf(r.Skipped))
			})
		}
	}
}

func TestRestoreListsALostWALOfADatabaseThatWentOn(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", dbFile, walFile)
	s.write(walFile)
	since := s.wait(time.Second)
	s.as(1).remove(walFile)
	s.make(walFile)
	s.write(walFile, dbFile)
	s.as(2).creating().removeLocked(walFile)
	r := s.restore(RestoreOptions{Path: "/d", At: since})
	require.Empty(t, r.Names)
	require.Equal(t, []string{walFile}, pathsOf(r.Skipped))
}

// The times of a journal that is removed right after a crash are those of a commit.
func TestHotJournalThatIsRemovedAtOnce(t *testing.T) {
	for kind, start := range processKinds {
		t.Run(kind, func(t *testing.T) {
			s := newShell(t, whole)
			s.make("/d/", dbFile, journalFile)
			start(s, 1).removeLocked(journalFile)
			s.make(journalFile)
			s.write(journalFile, dbFile)
			hot := s.find(journalFile)
			start(s, 2).remove(journalFile)
			start(s, 3).remove(dbFile)
			skipped := pathsOf(s.restore(RestoreOptions{Path: dbFile}).Skipped)
			if kind != "known" { // or it was a commit without locks
				require.Equal(t, []string{journalFile}, skipped)
				return
			}
			require.Empty(t, skipped)
			require.Equal(t, hot, s.find(journalFile))
		})
	}
}

func TestCommitWithoutLocksAfterOneWithLocks(t *testing.T) {
	for _, kind := range []string{"hidden", "unknown"} {
		t.Run(kind, func(t *testing.T) {
			start := processKinds[kind]
			s := newShell(t, whole)
			since := s.wait(0)
			s.make("/d/", dbFile, journalFile)
			start(s, 1).removeLocked(journalFile)
			s.make(journalFile)
			s.write(journalFile, dbFile)
			start(s, 2).remove(journalFile)
			s.wait(2 * time.Second)
			start(s, 3).listing().remove(dbFile, "/d/")
			s.eachRestore(since, func(r *Restored, database string) {
				require.NotContains(t, pathsOf(r.Names), database+"-journal")
				require.Equal(t, []string{database + "-journal"}, pathsOf(r.Skipped))
			})
		})
	}
}
