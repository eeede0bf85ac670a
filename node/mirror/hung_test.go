package mirror

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// hang has the mirror hold up a change, and its disk all pointers, until thaw is called.
func (h *host) hang() (thaw func()) {
	pointers := pointerLock(h.fs.current.Load().disk)
	pointers.Lock()
	thawed := make(chan struct{})
	thaw = sync.OnceFunc(func() {
		pointers.Unlock()
		close(thawed)
	})
	h.t.Cleanup(thaw)

	h.fs.changes.Lock()
	h.fs.stallAfter, h.fs.hangTimeout = time.Millisecond, 2*time.Millisecond
	h.fs.changes.Unlock()
	require.NoError(h.t, h.fs.mirrored(func() error { return nil }, func(*generation) error {
		<-thawed
		return nil
	}))
	h.fs.changes.Lock()
	h.fs.stallAfter, h.fs.hangTimeout = stallAfter, hangTimeout
	h.fs.changes.Unlock()
	return thaw
}

func requireEntries(t *testing.T, d Disk, want int) {
	t.Helper()
	require.Eventually(t, func() bool {
		entries, err := os.ReadDir(filepath.Join(d.Path, folder))
		return err == nil && len(entries) == want
	}, time.Minute, 10*time.Millisecond)
}

func TestStaleMirrorOfAHungDiskNeverWins(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	old := readPointer(h.disks[0])
	thaw := h.hang()
	h.write()
	found, err := Find(h.disks) // as after a crash before the mirror has moved
	require.NoError(t, err)
	require.Nil(t, found)

	able := Choose(h.fs.MarkHung(h.disks), 0)
	require.Equal(t, h.disks[1:], able)
	require.NoError(t, h.fs.Attach(able[0], h.disks, contents))
	h.write()
	require.Equal(t, old, readPointer(h.disks[0]))
	for _, disks := range [][]Disk{h.disks, {h.disks[0], h.disks[1]}, {h.disks[0], h.disks[2]}, {h.disks[0]}} {
		found, err := Find(disks) // as after a crash, with the hung disk as it was
		if len(disks) == len(h.disks) {
			require.NoError(t, err)
			require.Equal(t, h.disks[1], found.disk)
		} else {
			require.ErrorContains(t, err, "missing")
		}
	}

	thaw()
	require.Eventually(t, func() bool {
		return !h.fs.Hung(h.disks[0].Path) && readPointer(h.disks[0]).Generation == readPointer(h.disks[1]).Generation
	}, time.Minute, 10*time.Millisecond)
	h.fs.Repoint(h.disks)
	requireEntries(t, h.disks[0], 1)
	h.requireRestores(h.disks[:2]...)
}

func TestLatePointerLeavesANewerOne(t *testing.T) {
	d := Disk{Path: t.TempDir()}
	newer := pointer{Format: pointerFormat, Sequence: 2, Generation: "newer", Key: []byte("key")}
	require.NoError(t, newer.write(d))
	require.Error(t, pointer{Format: pointerFormat, Sequence: 1}.write(d))
	require.Equal(t, newer, readPointer(d))
}

func TestHungDiskIsNotWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		thawed := make(chan struct{})
		defer close(thawed)
		began := time.Now()
		results := eachDisk([]Disk{{Path: "a", Hung: true}, {Path: "b"}}, func(d Disk) string {
			if d.Hung {
				<-thawed
			}
			return d.Path
		})
		require.Equal(t, []string{"b"}, results)
		require.Zero(t, time.Since(began))
	})
}

func TestAttachGivesUpADiskThatHangs(t *testing.T) {
	h := newHost(t)
	hung := h.disks[0]
	require.NoError(t, os.Mkdir(LockPath(hung.Path), 0o700))
	lock, err := os.Open(LockPath(hung.Path))
	require.NoError(t, err)
	require.NoError(t, unix.Flock(int(lock.Fd()), unix.LOCK_EX))
	h.probed.Store(hung.Path, true)
	require.ErrorIs(t, h.fs.Attach(hung, h.disks, contents), errHung)
	require.NoError(t, h.fs.Attach(h.disks[1], h.disks, contents))
	h.write()

	h.probed.Clear()
	require.NoError(t, lock.Close())
	require.Eventually(t, func() bool { return !h.fs.Hung(hung.Path) && readPointer(hung).Key != nil }, time.Minute, 10*time.Millisecond)
	requireEntries(t, hung, 1)
	h.requireRestores(h.disks...)
}

func TestAttachGivesUpADiskWithoutAProbe(t *testing.T) {
	h := newHost(t)
	hung := h.disks[0]
	require.NoError(t, os.Mkdir(LockPath(hung.Path), 0o700))
	lock, err := os.Open(LockPath(hung.Path))
	require.NoError(t, err)
	require.NoError(t, unix.Flock(int(lock.Fd()), unix.LOCK_EX))
	h.fs.copyTimeout = time.Millisecond
	require.ErrorIs(t, h.fs.Attach(hung, h.disks, contents), errHung)
	h.fs.End()
	_, problem := h.fs.Disk()
	require.ErrorIs(t, problem, errHung)

	require.NoError(t, lock.Close())
	require.Eventually(t, func() bool { return !h.fs.Hung(hung.Path) }, time.Minute, 10*time.Millisecond)
	requireEntries(t, hung, 0)
}

func TestFailedDiskIsWaitedForBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		thawed := make(chan struct{})
		defer close(thawed)
		began := time.Now()
		results := eachDisk([]Disk{{Path: "hangs", Failed: true}, {Path: "failed", Failed: true}, {Path: "sound"}}, func(d Disk) string {
			if d.Path == "hangs" {
				<-thawed
			}
			return d.Path
		})
		require.Equal(t, []string{"sound", "failed"}, results)
		require.Equal(t, failedTimeout, time.Since(began))
	})
}

func TestCheckReportsAMirrorThatCannotBeRestored(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	h.fs.Check(h.disks[:1], 0)
	at, problem := h.fs.Disk()
	require.Equal(t, h.disks[0].Path, at)
	require.ErrorIs(t, problem, ErrTooFewDisks)
	h.fs.Check(h.disks, 0)
	_, problem = h.fs.Disk()
	require.NoError(t, problem)

	require.NoError(t, os.Remove(filepath.Join(h.fs.current.Load().root.Name(), identityName)))
	h.fs.Check(h.disks, 0)
	at, problem = h.fs.Disk()
	require.Empty(t, at)
	require.ErrorIs(t, problem, os.ErrNotExist)
}
