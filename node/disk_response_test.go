package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
)

func TestDiskThatHangsIsNotOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &diskSet{member: &member{opts: Options{Credentials: &pki.Credentials{}}}}
		hanging := make(chan struct{})
		require.False(t, responds(hanging))
		p := &diskPath{Disk: config.Disk{Path: t.TempDir()}, touched: hanging}
		require.ErrorIs(t, s.attach(p), errNoResponse)
		close(hanging)
		require.NoError(t, s.checkResponds(p))
	})
}

func TestReadThatHangsIsWaitedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := config.Disk{Path: t.TempDir()}
		thawed := make(chan int)
		undone := make(chan int, 1)
		began := time.Now()
		_, err := readDiskOrUndo(d.Path, func() (int, error) { return <-thawed, nil }, func(late int) { undone <- late })
		require.ErrorIs(t, err, errNoResponse)

		r, err := Reserve(&config.Config{Dir: t.TempDir(), Disks: []config.Disk{d}})
		require.NoError(t, err)
		require.Len(t, r.dirs, 1)
		r.Release()
		_, err = look(d.Path)
		require.ErrorIs(t, err, errNoResponse)
		require.ErrorIs(t, unclaimed(d.Path), errNoResponse, "it must not pass for empty")
		require.Equal(t, readTimeout, time.Since(began))

		thawed <- 7
		synctest.Wait()
		require.Equal(t, 7, <-undone)
		require.NoError(t, unclaimed(d.Path))
	})
}

func TestNodeStartsWhileTheIndexOfADiskHangs(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	c.stops[0]()
	options, err := filepath.Glob(filepath.Join(c.cfgs[0].Disks[2].Path, "index", "OPTIONS-*"))
	require.NoError(t, err)
	pipe := options[len(options)-1]
	text, err := os.ReadFile(pipe)
	require.NoError(t, err)
	require.NoError(t, os.Remove(pipe))
	require.NoError(t, syscall.Mkfifo(pipe, 0o600)) // opening it waits for a writer
	original := openTimeout
	t.Cleanup(func() { openTimeout = original })
	openTimeout = 200 * time.Millisecond

	n, err := openAlone(t, c.cfgs[0])
	require.NoError(t, err)
	require.Eventually(t, func() bool { return len(n.Data().ByID()) == 2 }, time.Minute, 20*time.Millisecond)
	require.NoError(t, os.WriteFile(pipe, text, 0o600))
	require.Eventually(t, func() bool { return len(n.Data().ByID()) == 3 }, time.Minute, 20*time.Millisecond)
}

func TestDiskThatIsNotAdmittedIsNotOpened(t *testing.T) {
	s := &diskSet{member: founder(t), admit: func(string, [16]byte) error { return errOutOfDate }}
	p := &diskPath{Disk: s.configured()[0]}
	require.NoError(t, s.format(p))
	require.ErrorIs(t, s.attach(p), errOutOfDate)
	require.Nil(t, p.opening)
}
