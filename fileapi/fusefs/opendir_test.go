package fusefs

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestPathDescriptorsFollowAnotherHostsMove(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	makeDirs(t, here, "a/job", "b", "c")
	fd, err := unix.Open(here+"/a/job", unix.O_PATH|unix.O_CLOEXEC, 0)
	require.NoError(t, err)
	defer unix.Close(fd)

	require.NoError(t, renameIn(there, "a/job", "b/job"))
	require.DirExists(t, here+"/b/job")
	require.Equal(t, inodeAt(t, unix.AT_FDCWD, here+"/b"), inodeAt(t, fd, ".."))

	require.NoError(t, renameIn(there, "b/job", "c/job"))
	requireParent(t, fd, here+"/c") // nobody has looked up the new path
}

func TestOpeningAMovedOpenDirectoryAmidRenames(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	makeDirs(t, here, "0/job/sub", "1", "2", "3", "4", "5", "x", "y")
	require.NoError(t, unix.Flock(openDir(t, here+"/0/job"), unix.LOCK_EX))
	var stop atomic.Bool
	var renamers sync.WaitGroup
	defer renamers.Wait()
	defer stop.Store(true)
	for i := range 4 {
		from, to := fmt.Sprint("x/", i), fmt.Sprint("y/", i)
		require.NoError(t, os.WriteFile(here+"/"+from, nil, 0o600))
		renamers.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			for !stop.Load() && assert.NoError(t, renameIn(here, from, to)) {
				from, to = to, from
			}
		})
	}
	for i := 1; i <= 5; i++ {
		parent := fmt.Sprint(here, "/", i)
		dir, name := unix.AT_FDCWD, parent+"/job"
		require.NoError(t, renameIn(there, fmt.Sprint(i-1, "/job"), fmt.Sprint(i, "/job")))
		switch i {
		case 2, 4:
			dir, name = openDir(t, parent), "job"
		case 5:
			dir, name = openDir(t, name+"/sub"), ".."
		}
		fd, err := unix.Openat(dir, name, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		require.NoError(t, err, "move %d", i)
		assert.ErrorIs(t, unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK)
		require.NoError(t, unix.Close(fd))
	}
}
