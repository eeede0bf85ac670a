package fusefs

import (
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/posixtest"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/store"
)

// served mounts a filesystem for a test. Whatever the test leaves behind, even a call that
// nobody answers, ends: a minute after its begin, the kernel gives all of them up.
func served(t *testing.T, fs vfs.Filesystem) *Server {
	if _, err := os.Stat(device); err != nil {
		t.Skip("no " + device)
	}
	dir := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(dir), 0o755)) // some tests run programs as another user
	s, err := Mount(dir, fs, Options{Source: "test", Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	require.NoError(t, err)
	abandon := func() { _ = unix.Unmount(dir, unix.MNT_FORCE|unix.MNT_DETACH) }
	watchdog := time.AfterFunc(time.Minute, abandon)
	t.Cleanup(func() {
		watchdog.Stop()
		if err := s.Unmount(); err != nil {
			t.Error(err)
			abandon()
			s.Wait()
		}
	})
	return s
}

func mounted(t *testing.T, fs vfs.Filesystem) string { return served(t, fs).dir }

// superuser skips a test of what only the superuser may do.
func superuser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("not root")
	}
}

func TestRemount(t *testing.T) {
	superuser(t)
	dir := mounted(t, newRows(t))
	require.NoError(t, Remount(dir, Options{ReadOnly: true}))
	require.ErrorIs(t, os.WriteFile(filepath.Join(dir, "f"), nil, 0o600), unix.EROFS)
	require.NoError(t, Remount(dir, Options{}))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f"), nil, 0o600))
}

// TestPosix runs the tests that go-fuse has for any filesystem.
func TestPosix(t *testing.T) {
	// The first expects a process to be in its own way, the second that a path which is
	// replaced all the time is always found at the second attempt.
	delete(posixtest.All, "FcntlFlockLocksFile")
	delete(posixtest.All, "OpenSymlinkRace")
	for on, fs := range map[string]vfs.Filesystem{"rows": newRows(t), "engine": newEngines(t, 1)[0]} {
		dir := mounted(t, fs)
		for name, test := range posixtest.All {
			t.Run(on+"/"+name, func(t *testing.T) {
				sub := filepath.Join(dir, name)
				require.NoError(t, os.Mkdir(sub, 0o755))
				test(t, sub)
			})
		}
	}
}

func TestUnmountIsRefusedWhileAFileIsOpen(t *testing.T) {
	s := served(t, newRows(t))
	f, err := os.Create(filepath.Join(s.dir, "f"))
	require.NoError(t, err)
	err = s.Unmount()
	require.NoError(t, f.Close())
	require.NoError(t, s.Unmount())
	require.True(t, store.Is(err, store.KindConflict), "%v", err)
	require.ErrorContains(t, err, "in use by fusefs.test (")
	require.NoError(t, s.Unmount(), "a second time")
}

func TestFind(t *testing.T) {
	_, err := Find(t.TempDir())
	require.True(t, store.Is(err, store.KindNotFound), "%v", err)
	s := served(t, newRows(t))
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(s.dir, link))
	m, err := Find(link)
	require.NoError(t, err)
	defer m.Close()
	require.Equal(t, []string{s.dir, "test"}, []string{m.Dir, m.Source})
	require.False(t, m.Dead())
	_, err = Mount(link, newRows(t), Options{})
	require.True(t, store.Is(err, store.KindExists), "%v", err)
	require.NoError(t, m.Unmount(false))
	s.Wait()
}

func TestMountedDirectoriesWithOddNames(t *testing.T) {
	const table = `36 35 98:0 / /a\040b\134 rw,noatime master:1 - fuse.cairn f\040s rw
37 35 98:0 / /other rw - ext4 /dev/sda rw
38 35 98:0 / /other rw - fuse.cairn fs rw
39 35 98:0 / /fs rw shared:2 - fuse.cairn fs rw
40 35 98:0 / /fs rw - tmpfs none rw
`
	for dir, want := range map[string]string{`/a b\`: "f s", "/other": "fs", "/fs": "", "/": ""} {
		got, ok := sourceOf(table, dir)
		require.Equal(t, want, got, dir)
		require.Equal(t, want != "", ok, dir)
	}
}

func TestWhoMountsHidesNothing(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f"), nil, 0o600))
	_, err := Mount(dir, newRows(t), Options{})
	require.True(t, store.Is(err, store.KindNotEmpty), "%v", err)
}

func TestWhoCannotMountLearnsWhatToDo(t *testing.T) {
	dir := t.TempDir()
	require.ErrorContains(t, mountable(filepath.Join(dir, "none"), device, true), "mkdir")
	require.ErrorContains(t, mountable("/etc/passwd", device, true), "name a directory")
	require.ErrorContains(t, mountable(dir, "/dev/none", true), "modprobe fuse")
	t.Setenv("PATH", dir)
	require.ErrorContains(t, mountable(dir, "/dev/null", false), "install the package fuse3")
	require.NoError(t, mountable(dir, "/dev/null", true))
}

func TestRefusalsOfFusermountHaveANextStep(t *testing.T) {
	for output, hint := range map[string]string{
		"fusermount3: option allow_other only allowed if 'user_allow_other' is set in /etc/fuse.conf": "add the line",
		"fusermount3: failed to open /dev/fuse: Permission denied":                                    "read and write access",
		"fusermount3: user has no write access to mountpoint /srv":                                    "a directory that this user owns",
		"fusermount3: something else":                                                                 "mount as root",
	} {
		err := refused("/srv", &helperError{os.ErrInvalid, output})
		require.ErrorContains(t, err, output)
		require.ErrorContains(t, err, hint)
	}
}

func TestSpace(t *testing.T) {
	r := newRows(t)
	dir := mounted(t, r)
	var s unix.Statfs_t
	require.NoError(t, unix.Statfs(dir, &s))
	require.EqualValues(t, endlessBytes/blockSize, s.Blocks)
	r.put(t, "f", string(make([]byte, 3*blockSize)))
	require.NoError(t, r.SetLimit(t.Context(), &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 10 * blockSize, Inodes: 5}}))
	require.NoError(t, unix.Statfs(dir, &s))
	require.EqualValues(t, []uint64{10, 7, 7, 5, 4}, []uint64{s.Blocks, s.Bfree, s.Bavail, s.Files, s.Ffree})
	require.ErrorIs(t, os.WriteFile(filepath.Join(dir, "g"), make([]byte, 8*blockSize), 0o600), syscall.ENOSPC)
}
