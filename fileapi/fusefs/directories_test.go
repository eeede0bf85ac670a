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
	mem, ns := memstore.New(machine.New()), store.MakeNS(store.KindFile, 7)
	rows := machine.NewClient(mem, ns)
	_, err := rows.Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	cfg := mount.Config{Store: mem, FS: ns, Host: "test"}
	s := newSuccession(t, cfg)
	here, there := s.server.Dir(), newSuccession(t, cfg).server.Dir()
	makeDirs(t, here, "a/job", "b", "c")
	for range 2 {
		s.replace()
		require.NoError(t, renameIn(there, "a/job", "b/job"))
		require.NoError(t, renameIn(here, "b/job", "c/job"))
		require.NoError(t, renameIn(here, "c/job", "a/job"))
	}
}
