package contention

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// MinRounds is how many rounds every process completes, however long that takes.
const MinRounds = 3

const (
	// orderVariable holds the order of a worker process, as JSON.
	orderVariable = "_CAIRN_CONTENTION_WORKER"
	boardFD       = 3
)

// order tells a process what to do.
type order struct {
	Mounts  []string
	Seed    uint64
	Work    int  // an index of allWork
	Prepare bool // instead of a role
	Number  int  // among the processes of the work, role by role
}

// perRole returns how many processes each role has.
func (o *order) perRole() int { return len(o.Mounts) + 1 }

// mount returns the process's own mount, or one of those after it.
func (o *order) mount(after int) string {
	return o.Mounts[(o.Work+o.Number+after)%len(o.Mounts)]
}

func (o *order) random() *rand.Rand {
	return rand.New(rand.NewPCG(o.Seed, uint64(o.Work*maxWorkers+o.Number)))
}

// worker is the state of a worker process.
type worker struct {
	order
	name  string // of the work
	board *board
	state *workState
	rng   *rand.Rand
}

// RunIfWorker does the work and exits, if [Run] has started this process. Otherwise it does nothing.
func RunIfWorker() {
	encoded := os.Getenv(orderVariable)
	if encoded == "" {
		return
	}
	if err := runWorker(encoded); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runWorker(encoded string) error {
	var o order
	if err := json.Unmarshal([]byte(encoded), &o); err != nil {
		return fmt.Errorf("read %s: %w", orderVariable, err)
	}
	b, err := mapBoard(boardFD)
	if err != nil {
		return err
	}
	kind := allWork[o.Work]
	w := &worker{order: o, name: kind.name, board: b, state: &b.work[o.Work], rng: o.random()}
	if !o.Prepare {
		return kind.roles[o.Number/o.perRole()](w)
	}
	for _, dir := range Directories() {
		if err := os.MkdirAll(w.path(dir), 0o755); err != nil {
			return err
		}
	}
	return kind.prepare(w)
}

// path returns a path on the worker's own mount.
func (w *worker) path(names ...string) string {
	return filepath.Join(w.mount(0), filepath.Join(names...))
}

// more reports whether to begin another round.
func (w *worker) more() bool {
	enough := w.board.ending.Load() && w.state.rounds[w.Number].Load() >= MinRounds
	return !enough && !w.state.failed.Load()
}

// countRound records a completed round.
func (w *worker) countRound() { w.state.rounds[w.Number].Add(1) }

// oneIn is true once in n calls, at random.
func (w *worker) oneIn(n int) bool { return w.rng.IntN(n) == 0 }
