package contention

import (
	"fmt"
	"slices"
	"strings"
)

// work is a kind of work. Its index in allWork is that of its state on the board.
type work struct {
	name string
	// prepare creates its files, before any role starts.
	prepare func(*worker) error
	// Each role has a process on every mount, and one more so that two also meet on one mount.
	roles []func(*worker) error
}

const treesWork = "trees"

var allWork = []work{
	counter{kind: flockLock}.work("flock-write"),
	counter{kind: flockLock, mapped: true}.work("flock-mmap"),
	counter{kind: posixLock}.work("posix-write"),
	counter{kind: posixLock, mapped: true}.work("posix-mmap"),
	counter{kind: ofdLock}.work("ofd-write"),
	counter{kind: ofdLock, mapped: true}.work("ofd-mmap"),
	{"flock-file", createLockFile, []func(*worker) error{flockLock.guardCounter}},
	{"ofd-file", createLockFile, []func(*worker) error{ofdLock.guardCounter}},
	{"log", createLog, []func(*worker) error{appendUnlocked, followLog}},
	{"locked-log", createLog, []func(*worker) error{appendLocked, followLog}},
	{"queue", createJobs, []func(*worker) error{runJobs}},
	{treesWork, func(*worker) error { return nil }, []func(*worker) error{removeAndRestore}},
}

// The directories of a run.
const (
	countersDir = "counters"
	logsDir     = "logs"
	treesDir    = "trees"
	draftDir    = "draft"
	newDir      = "new"
	runningDir  = "running"
	doneDir     = "done"
)

// Directories returns the names that a run uses in a mount. The caller may create them first, empty,
// in order to place them.
func Directories() []string {
	return []string{countersDir, logsDir, treesDir, draftDir, newDir, runningDir, doneDir}
}

// Names returns the names of all kinds of work.
func Names() (names []string) {
	for _, w := range allWork {
		names = append(names, w.name)
	}
	return names
}

// choose returns the indexes of the named kinds of work, or of all if there is no name.
func choose(names []string) (chosen []int, err error) {
	for _, name := range names {
		if !slices.Contains(Names(), name) {
			return nil, fmt.Errorf("unknown work %q: choose from %s", name, strings.Join(Names(), ", "))
		}
	}
	for i, w := range allWork {
		if len(names) == 0 || slices.Contains(names, w.name) {
			chosen = append(chosen, i)
		}
	}
	return chosen, nil
}
