package fusefs

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/store"
)

// lockScene has two open files that the kernel has given the same lock owner, and a rival.
type lockScene struct {
	*holders
	t                *testing.T
	rows             *rows
	old, next, rival *handle
	kind             machine.LockKind
}

const reusedOwner, rivalOwner = 1, 2

func eachLockKind(t *testing.T, f func(*testing.T, *lockScene)) {
	for name, kind := range map[string]machine.LockKind{"flock": machine.LockFlock, "record": machine.LockPOSIX} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRows(t)
				m, err := r.Make(t.Context(), &machine.Make{Dir: machine.Root, Name: "f", Type: machine.TypeFile})
				require.NoError(t, err)
				f(t, &lockScene{
					holders: &holders{locks: r, inodes: map[machine.Ino]*lockedInode{}}, t: t, rows: r, kind: kind,
					old: &handle{ino: m.Ino}, next: &handle{ino: m.Ino}, rival: &handle{ino: m.Ino},
				})
			})
		})
	}
}

func (s *lockScene) take(h *handle, at span, write, wait bool) error {
	l := machine.Lock{Owner: reusedOwner, Kind: s.kind, Write: write, Start: at.start, End: at.end}
	if h == s.rival {
		l.Owner = rivalOwner
	}
	if s.kind == machine.LockFlock {
		l.Start, l.End = 0, machine.LockEnd
	}
	return s.lock(s.t.Context(), h, &machine.SetLock{Ino: h.ino, Lock: l, Wait: wait})
}

func (s *lockScene) end(h *handle) error {
	if h == s.rival {
		return s.release(h, owner{rivalOwner, s.kind})
	}
	return s.release(h, owner{reusedOwner, s.kind})
}

func (s *lockScene) locked(at uint64) bool {
	r, err := s.rows.TestLock(s.t.Context(), s.old.ino, machine.Lock{Owner: 99, Kind: s.kind, Write: true, Start: at, End: at})
	require.NoError(s.t, err)
	return !r.Granted
}

func TestLateReleaseLeavesTheLocksOfTheNextFile(t *testing.T) {
	eachLockKind(t, func(t *testing.T, s *lockScene) {
		require.NoError(t, s.take(s.old, span{0, 29}, true, false))
		require.NoError(t, s.take(s.next, span{10, 19}, true, false))
		require.NoError(t, s.end(s.old))
		require.True(t, s.locked(10))
		require.True(t, s.locked(19))
		require.Equal(t, s.kind == machine.LockFlock, s.locked(9))
		require.Equal(t, s.kind == machine.LockFlock, s.locked(20))
		require.NoError(t, s.end(s.next))
		require.False(t, s.locked(10))
		require.Empty(t, s.inodes)
	})
}

// A crash repeats a release, and the next process knows the owners but not their ranges.
func TestRepeatedReleaseLeavesInheritedLocks(t *testing.T) {
	eachLockKind(t, func(t *testing.T, s *lockScene) {
		require.NoError(t, s.take(s.next, span{10, 19}, true, false))
		clear(s.inodes)
		for _, h := range []*handle{s.old, s.next} {
			h.owners = []owner{{reusedOwner, s.kind}}
			s.inherit(h)
		}
		require.NoError(t, s.end(s.old))
		require.True(t, s.locked(10))
		require.NoError(t, s.end(s.next))
		require.False(t, s.locked(10))
	})
}

func TestLateReleaseWhileTheNextFileWaits(t *testing.T) {
	eachLockKind(t, func(t *testing.T, s *lockScene) {
		require.NoError(t, s.take(s.old, span{0, 9}, false, false))
		require.NoError(t, s.take(s.rival, span{0, 9}, false, false))
		got := make(chan error)
		go func() { got <- s.take(s.next, span{0, 9}, true, true) }()
		synctest.Wait()
		require.NoError(t, s.end(s.old))
		require.NoError(t, s.take(s.rival, span{0, 9}, true, false), "the old file's read lock is gone")
		require.NoError(t, s.end(s.rival))
		require.NoError(t, <-got)
		require.True(t, s.locked(0))
	})
}

// slowUnlocks holds unlocks back until the channel is closed.
type slowUnlocks struct {
	vfs.Locks
	proceed chan struct{}
}

func (l slowUnlocks) SetLock(ctx context.Context, x *machine.SetLock) error {
	if x.Unlock {
		<-l.proceed
	}
	return l.Locks.SetLock(ctx, x)
}

// A lock that does not wait is neither refused nor removed by the release of a file that is closed.
func TestLockDuringARelease(t *testing.T) {
	for _, sameOwner := range []bool{true, false} {
		eachLockKind(t, func(t *testing.T, s *lockScene) {
			slow := slowUnlocks{s.rows, make(chan struct{})}
			s.locks = slow
			taker, other := s.next, s.rival
			if !sameOwner {
				taker, other = s.rival, s.next
			}
			require.NoError(t, s.take(s.old, wholeFile, true, false))
			results := make(chan error)
			go func() { results <- s.end(s.old) }()
			synctest.Wait()
			go func() { results <- s.take(taker, wholeFile, true, false) }()
			synctest.Wait()
			close(slow.proceed)
			require.NoError(t, <-results)
			require.NoError(t, <-results)
			require.True(t, store.Is(s.take(other, wholeFile, true, false), store.KindConflict))
		})
	}
}

// lockKinds lock or unlock a whole file, with F_WRLCK, F_RDLCK or F_UNLCK. They do not wait.
var lockKinds = map[string]func(f *os.File, how int16) error{
	"flock": func(f *os.File, how int16) error {
		op := map[int16]int{unix.F_WRLCK: unix.LOCK_EX, unix.F_RDLCK: unix.LOCK_SH, unix.F_UNLCK: unix.LOCK_UN}[how]
		return unix.Flock(int(f.Fd()), op|unix.LOCK_NB)
	},
	"ofd": func(f *os.File, how int16) error {
		return unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: how})
	},
	"posix": func(f *os.File, how int16) error {
		return unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: how})
	},
}

// The kernel does reuse owners in a loop of open, lock and close.
func TestOneHolderAfterReopening(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	for name, set := range lockKinds {
		path := filepath.Join(here, name)
		require.NoError(t, os.WriteFile(path, nil, 0o600))
		rival := openAt(t, filepath.Join(there, name), 0)
		take := func() *os.File {
			f := openAt(t, path, 0)
			for set(f, unix.F_WRLCK) == unix.EAGAIN { // the kernel has not sent the last RELEASE yet
			}
			return f
		}
		for round := range 100 {
			require.NoError(t, take().Close())
			f := take()
			for range 3 {
				require.Equal(t, unix.EAGAIN, set(rival, unix.F_WRLCK), "%s, round %d", name, round)
			}
			require.NoError(t, f.Close())
		}
	}
}

func openAt(t *testing.T, path string, flags int) *os.File {
	f, err := os.OpenFile(path, os.O_RDWR|flags, 0)
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}
