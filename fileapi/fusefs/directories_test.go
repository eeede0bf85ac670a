package fusefs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func makeDirs(t *testing.T, root string, paths ...string) {
	for _, p := range paths {
		require.NoError(t, os.MkdirAll(filepath.Join(root, p), 0o755))
	}
}

// renameIn is rename(2) alone; os.Rename looks at the paths first.
func renameIn(root, from, to string) error {
	return unix.Rename(filepath.Join(root, from), filepath.Join(root, to))
}

// workIn starts a process in a directory, and returns a function that tells where the kernel has it.
func workIn(t *testing.T, dir string) func() string {
	p := exec.Command("sh", "-c", `cd "$0" && exec sleep 600`, dir)
	require.NoError(t, p.Start())
	t.Cleanup(func() {
		_ = p.Process.Kill()
		_ = p.Wait()
	})
	cwd := func() string {
		path, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.Process.Pid))
		return path
	}
	arrives(t, cwd, dir)
	return cwd
}

func arrives(t *testing.T, cwd func() string, want string) {
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, _ = os.Stat(filepath.Join(filepath.Dir(want), "..", "none")) // an idle mount does not check
		assert.Equal(t, want, cwd())
	}, 50*time.Second, 10*time.Millisecond)
}

// Two hosts pass jobs on in turn, several at once, so that some rename is always in progress.
func TestHostsMoveDirectoriesInTurn(t *testing.T) {
	fs := newEngines(t, 2)
	hosts := []string{mounted(t, fs[0]), mounted(t, fs[1])}
	stages := []string{"new", "running", "done"}
	var jobs sync.WaitGroup
	defer jobs.Wait()
	for j := range 4 {
		job := fmt.Sprint("job", j)
		makeDirs(t, hosts[0], "running", "done", filepath.Join("new", job, "sub"))
		require.NoError(t, os.WriteFile(filepath.Join(hosts[0], "new", job, "sub", "f"), []byte(job), 0o600))
		held, err := os.Open(filepath.Join(hosts[0], "new", job))
		require.NoError(t, err)
		jobs.Go(func() {
			defer held.Close()
			for i := range 30 {
				from, to := filepath.Join(stages[i%3], job), filepath.Join(stages[(i+1)%3], job)
				if !assert.NoError(t, renameIn(hosts[i%2], from, to), "step %d", i) {
					return
				}
				if i%4 == 0 {
					text, err := os.ReadFile(filepath.Join(hosts[1-i%2], to, "sub", "f"))
					assert.NoError(t, err)
					assert.Equal(t, job, string(text))
				}
			}
			was, err := held.Stat()
			assert.NoError(t, err)
			is, err := os.Stat(held.Name())
			assert.NoError(t, err)
			assert.True(t, os.SameFile(was, is))
		})
	}
}

func TestWorkingDirectoriesFollowAnotherHostsRename(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	makeDirs(t, here, "new/job/sub", "new/other", "running", "done")
	job, other := workIn(t, here+"/new/job/sub"), workIn(t, here+"/new/other")

	require.NoError(t, renameIn(there, "new/job", "running/job"))
	require.NoError(t, renameIn(there, "new/other", "new/renamed"))
	require.NoDirExists(t, here+"/new/other") // the kernel drops the name
	arrives(t, job, here+"/running/job/sub")
	arrives(t, other, here+"/new/renamed")

	require.NoError(t, renameIn(there, "running/job", "new/job"))
	require.NoError(t, renameIn(here, "new/job", "done/job"))
	arrives(t, job, here+"/done/job/sub")

	// Without a path to walk, the kernel holds its locks from the first request of a rename on.
	require.NoError(t, renameIn(there, "done/job", "running/job"))
	from, err := os.Open(here + "/running")
	require.NoError(t, err)
	defer from.Close()
	to, err := os.Open(here + "/new")
	require.NoError(t, err)
	defer to.Close()
	require.NoError(t, unix.Renameat(int(from.Fd()), "job", int(to.Fd()), "job"))
	arrives(t, job, here+"/new/job/sub")
}

func TestASuccessorKnowsWhereDirectoriesWere(t *testing.T) {
	s, there := twoHosts(t)
	here := s.server.Dir()
	makeDirs(t, here, "a/job", "b", "c")
	for range 2 {
		s.replace()
		require.NoError(t, renameIn(there, "a/job", "b/job"))
		require.NoError(t, renameIn(here, "b/job", "c/job"))
		require.NoError(t, renameIn(here, "c/job", "a/job"))
	}
}

func inodeAt(t require.TestingT, dir int, path string) uint64 {
	var s unix.Stat_t
	require.NoError(t, unix.Fstatat(dir, path, &s, 0))
	return s.Ino
}

func openDir(t *testing.T, path string) int {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	require.NoError(t, err)
	t.Cleanup(func() { unix.Close(fd) })
	return fd
}

// requireLocked checks that a directory cannot be locked through a path.
func requireLocked(t *testing.T, path string) {
	var fd int
	var err error
	require.Eventually(t, func() bool {
		fd, err = unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		return err != unix.ESTALE
	}, 30*time.Second, time.Millisecond)
	require.NoError(t, err)
	defer unix.Close(fd)
	require.ErrorIs(t, unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK)
}

func requireParent(t *testing.T, fd int, path string) {
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		assert.Equal(t, inodeAt(t, unix.AT_FDCWD, path), inodeAt(t, fd, ".."))
	}, 30*time.Second, 10*time.Millisecond)
}

// twoHosts returns a mount whose process can be replaced, and the directory of another.
func twoHosts(t *testing.T) (*succession, string) {
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	_, err := machine.NewClient(mem, ns).Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	cfg := mount.Config{Store: mem, FS: ns, Host: "test"}
	return newSuccession(t, cfg), newSuccession(t, cfg).server.Dir()
}

func TestOpenDirectoriesKeepTheirLockAndFollowTheirParent(t *testing.T) {
	s, there := twoHosts(t)
	here := s.server.Dir()
	makeDirs(t, here, "a/job/sub", "b", "c")
	sub := openDir(t, here+"/a/job/sub")
	require.NoError(t, unix.Flock(sub, unix.LOCK_EX))
	s.replace()

	require.NoError(t, renameIn(there, "a/job", "b/job"))
	requireLocked(t, here+"/b/job/sub")
	require.NoError(t, renameIn(there, "b/job/sub", "c/sub"))
	requireLocked(t, here+"/c/sub")
	requireParent(t, sub, here+"/c")

	require.NoError(t, renameIn(there, "c/sub", "a/sub"))
	requireParent(t, sub, here+"/a") // nobody has looked up the new path

	// This rename gets an alias, as it is in the way of every attempt to move the directory.
	require.NoError(t, renameIn(there, "a/sub", "b/sub"))
	require.NoError(t, unix.Renameat(openDir(t, here+"/b"), "sub", openDir(t, here+"/c"), "sub"))
	requireLocked(t, here+"/c/sub")
	requireParent(t, sub, here+"/c")
}

// The predecessor has no record of them.
func TestASuccessorFindsTheDirectoriesThatTheKernelHas(t *testing.T) {
	s, there := twoHosts(t)
	here := s.server.Dir()
	makeDirs(t, here, "a/job", "a/listed", "a/locked", "a/work", "b", "c")
	locked, cwd := openDir(t, here+"/a/locked"), workIn(t, here+"/a/work")
	require.NoError(t, unix.Flock(locked, unix.LOCK_EX))
	s.replaceWith(func(st *State) { st.Directories = nil })

	for _, name := range []string{"job", "listed", "locked", "work"} {
		require.NoError(t, renameIn(there, "a/"+name, "b/"+name))
	}
	require.NoError(t, renameIn(here, "b/job", "c/job"))
	arrives(t, cwd, here+"/b/work")
	require.Len(t, namesIn(t, here+"/b"), 3)
	require.NoError(t, renameIn(here, "b/listed", "c/listed"))
	requireLocked(t, here+"/b/locked")
	require.NoError(t, renameIn(there, "b/locked", "c/locked"))
	requireLocked(t, here+"/c/locked")
	require.NoError(t, renameIn(there, "c/locked", "b/locked"))
	require.NoError(t, unix.Renameat(openDir(t, here+"/b"), "locked", openDir(t, here+"/a"), "locked")) // through an alias
	requireLocked(t, here+"/a/locked")
}

func TestTheRecordOfADirectory(t *testing.T) {
	for _, d := range []Directory{
		{Node: 1, Parent: 2, Lookups: 3, Opens: 4, Astray: true}, {Node: 1, Removed: true}, {Node: 1, Foreign: true},
	} {
		require.Equal(t, d, recordedDirectory(d.Node, d.value()))
	}
}
