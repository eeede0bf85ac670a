package contention

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A job is a directory with one file. It waits in new or in done, and a process claims it by renaming it
// to running. A job from new is changed and goes to done. A job from done is removed, and its successor is
// submitted under the same name.

// jobState is a job on the board.
type jobState struct {
	// version counts the claims. The job waits in new if it is even.
	version atomic.Int64
	owned   atomic.Bool
	// visits has the number of visits that have begun in its upper half, and of those under way in its lower half.
	visits atomic.Int64
}

const (
	visitBegun = 1 << 32
	jobFile    = "state"
	jobSize    = 5000
)

func jobName(job int) string { return fmt.Sprint("job", job) }

func waitingDir(version int64) string { return []string{newDir, doneDir}[version%2] }

func createJobs(w *worker) error {
	for job := range jobs {
		if err := submitJob(w, jobName(job), 0); err != nil {
			return err
		}
	}
	return nil
}

func submitJob(w *worker, name string, version int64) error {
	draft := w.path(draftDir, name)
	if err := retryStale(func() error { return os.Mkdir(draft, 0o755) }); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(draft, jobFile), content(name, version, jobSize), 0o644); err != nil {
		return err
	}
	return rename(draft, w.path(newDir, name))
}

func runJobs(w *worker) error {
	for w.more() {
		if err := visitJob(w, w.rng.IntN(jobs)); err != nil {
			return err
		}
	}
	return nil
}

// visitJob tries to claim a job, and runs it. The claim may fail only if another process visits the job too.
func visitJob(w *worker, number int) error {
	job, name := &w.state.jobs[number], jobName(number)
	visits := job.visits.Add(visitBegun + 1)
	defer job.visits.Add(-1)
	alone := func() bool { return visits%visitBegun == 1 && job.visits.Load() == visits && !w.state.failed.Load() }
	from := w.path(waitingDir(job.version.Load()))
	if w.oneIn(2) {
		entries, err := os.ReadDir(from)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name }) && alone() {
			return fmt.Errorf("the listing of %s lacks %s, which waits there", from, name)
		}
	}
	err := rename(filepath.Join(from, name), w.path(runningDir, name))
	if (errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ESTALE)) && !alone() {
		return nil
	}
	if err != nil {
		return fmt.Errorf("claim a waiting job: %w", err)
	}
	if job.owned.Swap(true) {
		return fmt.Errorf("two owners: renamed %s from %s while another process was running it", name, from)
	}
	if err := runJob(w, job, name); err != nil {
		w.state.failed.Store(true) // before the visit ends, or others would report that the job is missing
		return fmt.Errorf("run a claimed job: %w", err)
	}
	w.countRound()
	return nil
}

func runJob(w *worker, job *jobState, name string) error {
	dir := w.path(runningDir, name)
	file := filepath.Join(dir, jobFile)
	version := job.version.Load()
	if err := retryStale(func() error { return expectFile(file, content(name, version, jobSize)) }); err != nil {
		return err
	}
	if waitingDir(version) == doneDir {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		job.version.Add(1)
		job.owned.Store(false)
		return submitJob(w, name, version+1)
	}
	if err := os.WriteFile(file+".next", content(name, version+1, jobSize), 0o644); err != nil {
		return err
	}
	if err := rename(file+".next", file); err != nil {
		return err
	}
	job.version.Add(1)
	job.owned.Store(false)
	return rename(dir, w.path(doneDir, name))
}

// rename is rename(2) alone. [os.Rename] looks up both names first, which would refresh stale ones.
func rename(from, to string) error {
	return retryStale(func() error {
		err := syscall.Rename(from, to)
		for errors.Is(err, syscall.EINTR) {
			err = syscall.Rename(from, to)
		}
		if errors.Is(err, syscall.ESTALE) {
			lookUpOnNFS(from)
		}
		if err != nil {
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
		}
		return nil
	})
}

// lookUpOnNFS makes Linux move a directory that it has cached under a former parent. That needs the
// filesystem's rename lock, so rename(2) cannot do it, and fails before it sends a RENAME to the server.
// A lookup fails likewise while another process renames. FUSE mounts must do without this help.
func lookUpOnNFS(path string) {
	var mount unix.Statfs_t
	if unix.Statfs(filepath.Dir(path), &mount) != nil || mount.Type != unix.NFS_SUPER_MAGIC {
		return
	}
	for range 500 {
		if _, err := os.Lstat(path); !errors.Is(err, syscall.ESTALE) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// retryStale allows the one retry that a call may need after another host's rename.
func retryStale(call func() error) error {
	err := call()
	if errors.Is(err, syscall.ESTALE) {
		return call()
	}
	return err
}
