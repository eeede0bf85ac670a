package fusefs

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

func TestMappingChangesTheLastPageAfterATruncation(t *testing.T) {
	here, there := sharedFile(t)
	for range 30 {
		t.Run("", func(t *testing.T) {
			require.NoError(t, os.WriteFile(there, []byte("xxxxxx"), 0o600))
			f := openFile(t, here, os.O_RDWR)
			page := mapPage(t, f)
			require.NoError(t, os.Truncate(there, 3))
			page.store('A')
			require.NoError(t, f.Sync())
			require.Equal(t, "Axx", readFile(t, there))
		})
	}
}

// The lock covers the end of the file, and another program keeps writing its start.
func TestLockLowersTheSizeBesideAWriter(t *testing.T) {
	here, there := sharedFile(t)
	f, appender, w := openFile(t, here, os.O_RDWR), openFile(t, here, os.O_WRONLY|os.O_APPEND), openFile(t, here, os.O_RDWR)
	other := openFile(t, there, os.O_RDWR|os.O_SYNC)
	lock := func(how int16) {
		require.NoError(t, unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: how, Start: 4096}))
	}
	text := bytes.Repeat([]byte("x"), 12000)
	defer repeatedly(func() {
		_, err := w.WriteAt(text[:8], 0)
		assert.NoError(t, err)
		time.Sleep(pollStep)
	})()
	for i := range 20 {
		_, err := other.WriteAt(text, 0)
		require.NoError(t, err)
		lock(unix.F_WRLCK)
		lock(unix.F_UNLCK)
		require.NoError(t, other.Truncate(9000))
		lock(unix.F_WRLCK)
		to := []*os.File{f, appender}[i%2]
		_, err = unix.Pwritev2(int(to.Fd()), [][]byte{[]byte("new")}, -1, unix.RWF_APPEND)
		require.NoError(t, err)
		off, err := to.Seek(0, io.SeekCurrent)
		require.NoError(t, err)
		require.EqualValues(t, 9003, off)
		lock(unix.F_UNLCK)
		require.Equal(t, "xnew", readFile(t, there)[8999:])
	}
}

// These calls hold the inode's lock while they wait for the server.
func TestLowerSizeForTheHolderOfTheInode(t *testing.T) {
	here, there := sharedFile(t)
	f := openFile(t, here, os.O_RDWR)
	require.NoError(t, f.Truncate(9000))
	require.NoError(t, os.Truncate(there, 5000))
	end, err := f.Seek(0, io.SeekEnd)
	require.NoError(t, err)
	require.EqualValues(t, 5000, end)
	require.NoError(t, os.Truncate(there, 100))
	require.NoError(t, f.Chmod(0o640))
	require.EqualValues(t, 100, kernelSize(int(f.Fd())))
}

func TestLoweringASizeChangesNothingElse(t *testing.T) {
	superuser(t)
	here, there := sharedFile(t)
	f := openFile(t, here, os.O_RDWR)
	require.NoError(t, f.Truncate(9000))
	require.NoError(t, unix.Chmod(here, 0o6755))
	require.NoError(t, os.Truncate(there, 100))
	capability := []byte{3: 2, 4: 1, 19: 0} // revision 2, with CAP_CHOWN
	require.NoError(t, unix.Setxattr(there, "security.capability", capability, 0))
	var before, after unix.Stat_t
	require.NoError(t, unix.Stat(there, &before))
	require.NoError(t, unix.Flock(int(f.Fd()), unix.LOCK_EX))
	require.EqualValues(t, 100, kernelSize(int(f.Fd())))
	require.NoError(t, unix.Stat(there, &after))
	require.Equal(t, before, after)
	_, err := unix.Getxattr(there, "security.capability", nil)
	require.NoError(t, err)
}

// A reader's descriptor may be on a read-only bind mount, where the inode's lock cannot be taken.
func TestWritersDescriptorIsPreferred(t *testing.T) {
	here, _ := sharedFile(t)
	reader := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), openFile(t, here, os.O_RDONLY).Fd())
	var s unix.Stat_t
	require.NoError(t, unix.Stat(here, &s))
	p := &pages{device: func() uint64 { return s.Dev }}
	f := &cachedFile{ino: machine.Ino(s.Ino), writable: true, link: reader, readers: []uint32{uint32(os.Getpid())}}
	require.NoError(t, unix.Close(p.borrow(f)))
	require.Equal(t, reader, f.link)

	writer := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), openFile(t, here, os.O_WRONLY).Fd())
	require.NoError(t, unix.Close(p.borrow(f)))
	require.Equal(t, writer, f.link)
}

func TestMappingsAreFound(t *testing.T) {
	here, _ := sharedFile(t)
	file := openFile(t, here, os.O_RDWR)
	var s unix.Stat_t
	require.NoError(t, unix.Stat(here, &s))
	p := &pages{device: func() uint64 { return s.Dev }}
	f := &cachedFile{ino: machine.Ino(s.Ino), mappers: []uint32{uint32(os.Getpid())}}
	require.Eventually(t, func() bool { return !p.mayBeMapped(f) }, time.Minute, time.Millisecond)
	require.True(t, p.mayBeMapped(&cachedFile{ino: f.ino, mappers: []uint32{0}}), "a hidden user")
	mapPage(t, file)
	require.True(t, p.mayBeMapped(f))
}

// A higher size that is on its way into the kernel would undo the truncation.
func TestTruncationWaitsForALateSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pages{files: make(map[machine.Ino]*cachedFile)}
		late := newKernelCall()
		p.fileLocked(7).addResizeLocked(late)
		var answered atomic.Bool
		go func() {
			p.truncated(7, 0)
			answered.Store(true)
		}()
		time.Sleep(time.Second)
		assert.False(t, answered.Load())
		close(late.done)
		synctest.Wait()
		require.True(t, answered.Load())
	})
}

func TestEndsOfWritesAreNeverTooLow(t *testing.T) {
	const writes = 3 * maxEnds
	var ends writeEnds
	for i := range uint64(writes) {
		ends.add(i+1, writes-i)
	}
	require.Len(t, ends, maxEnds)
	for i := range uint64(writes) {
		require.GreaterOrEqual(t, ends.since(ticket{event: i}), writes-i)
	}
	require.EqualValues(t, 1, ends.since(ticket{event: writes - 1}))
	require.Zero(t, ends.since(ticket{event: writes}))
}
