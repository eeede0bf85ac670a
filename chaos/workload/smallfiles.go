package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/internal/parallel"
)

// SmallFilesName is the name of [SmallFiles] in reports.
const SmallFilesName = "small-files"

const (
	// A writer makes burstCalls calls without a pause, and then rests for burstRest on average.
	burstCalls, burstRest = 12, time.Second
	// directoryCalls is the number of calls after which a writer goes on in a new directory.
	directoryCalls = 8 * burstCalls
	// keptDirectories bounds the directories of a writer, and so its memory and disk space.
	keptDirectories = 12
)

// SmallFiles writes as tar, git and compilers do: it creates small files, replaces them by
// rename, links and unlinks them, and never calls fsync. Each mount has one writer with
// directories of its own, so these are delegated to the mount. Every directory is compared,
// through another mount, with the calls that returned 0 in it: in [SmallFiles.Check], before
// it is removed, and in [SmallFiles.ReadBack].
type SmallFiles struct {
	Throttle *Throttle

	writers []*writer
	values  atomic.Int64

	mu      sync.Mutex
	totals  Totals
	lastAck time.Time
	stall   time.Duration
	slowest SmallCall
	lost    error // the first difference that was found
}

// Totals count the calls of [SmallFiles]. Open, write and close of a file count as one.
type Totals struct {
	Calls, Failed int
	// Written counts the bursts in which a new file was written.
	Written   int64
	LastError error
}

// SmallCall says where and when a call of [SmallFiles] ran.
type SmallCall struct {
	Mount string
	Began time.Time
	Took  time.Duration
}

// writer works on one mount, and checks through the next one.
type writer struct {
	all        *SmallFiles
	home       string // the parent of its directories, below the mount point
	own, other *MountPoint
	thread     thread
	interrupts chan func(dir string)

	mu      sync.Mutex // held over calls, so that a check sees none in progress
	dirs    []*directory
	current *directory
}

func smallHome(writer int) string { return fmt.Sprintf("small%d", writer+1) }

// NewSmallFiles returns a writer for each of the mounts of one filesystem. They end with ctx.
// No command may be started during the call.
func NewSmallFiles(ctx context.Context, mounts []*MountPoint) (*SmallFiles, error) {
	s := &SmallFiles{lastAck: time.Now()}
	for i, m := range mounts {
		t, err := startThread(ctx)
		if err != nil {
			return nil, err
		}
		s.writers = append(s.writers, &writer{
			all: s, home: smallHome(i), own: m, other: mounts[(i+1)%len(mounts)],
			thread: t, interrupts: make(chan func(string)),
		})
	}
	return s, nil
}

// Run works until ctx ends.
func (s *SmallFiles) Run(ctx context.Context, seed uint64) {
	var wg sync.WaitGroup
	for i, w := range s.writers {
		wg.Go(func() { w.run(ctx, rand.New(rand.NewPCG(seed, uint64(clients+i)))) })
	}
	wg.Wait()
}

// Totals returns the counts so far.
func (s *SmallFiles) Totals() Totals {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.totals
}

// Acknowledged grows whenever a new file was written.
func (s *SmallFiles) Acknowledged() int64 { return s.Totals().Written }

// TakeStall returns the longest time without a new file since it was last called.
func (s *SmallFiles) TakeStall() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	longest := max(s.stall, time.Since(s.lastAck))
	s.stall, s.lastAck = 0, time.Now()
	return longest
}

// TakeSlowest returns the slowest call since it was last called. Unlike
// [SmallFiles.TakeStall], it excludes the writers' own rests.
func (s *SmallFiles) TakeSlowest() SmallCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	slowest := s.slowest
	s.slowest = SmallCall{}
	return slowest
}

// Interrupt has the writer of a mount call f immediately after a burst of calls that returned
// 0, when a client that buffers has most to lose. The writer then goes on in the same
// directory, whose path below the mount point f is given.
func (s *SmallFiles) Interrupt(ctx context.Context, mount int, f func(dir string) error) error {
	done := make(chan error)
	select {
	case s.writers[mount].interrupts <- func(dir string) { done <- f(dir) }:
		return <-done
	case <-ctx.Done():
		return fmt.Errorf("no small files are written on %s: %w", s.writers[mount].own.Dir, errors.Join(ctx.Err(), s.Totals().LastError))
	}
}

// Check compares the directories that have changed since the last check. It also returns a
// difference that a writer has found by itself.
func (s *SmallFiles) Check(ctx context.Context) error {
	_, err := s.check(ctx, false)
	return err
}

// ReadBack compares all directories, and returns how many bytes it has found intact.
func (s *SmallFiles) ReadBack(ctx context.Context) (int64, error) { return s.check(ctx, true) }

func (s *SmallFiles) check(ctx context.Context, all bool) (int64, error) {
	var total atomic.Int64
	err := abandonable(ctx, func() error {
		return parallel.All(s.writers, func(w *writer) error { return w.check(ctx, all, &total) })
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lost != nil {
		err = s.lost
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", SmallFilesName, err)
	}
	return total.Load(), err
}

func (s *SmallFiles) next() history.Value { return history.Value(s.values.Add(1)) }

// count notes the outcome of a call, and returns it.
func (s *SmallFiles) count(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.totals.Calls++
	if err != nil {
		s.totals.Failed++
		s.totals.LastError = err
	}
	return err
}

func (s *SmallFiles) noteCall(c SmallCall) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Took > s.slowest.Took {
		s.slowest = c
	}
}

func (s *SmallFiles) noteWritten() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.totals.Written++
	s.stall = max(s.stall, time.Since(s.lastAck))
	s.lastAck = time.Now()
}

func (s *SmallFiles) noteLost(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lost == nil {
		s.lost = err
	}
}

func (w *writer) run(ctx context.Context, rng *rand.Rand) {
	for ctx.Err() == nil {
		if dir := w.burst(rng); dir != "" {
			select {
			case f := <-w.interrupts:
				f(dir)
				continue
			default:
			}
		}
		w.all.Throttle.rest(ctx, time.Duration(rng.Int64N(int64(2*burstRest))))
	}
}

// burst makes some calls. If all returned 0, and the directory has been in use for long enough
// to be delegated and will get more plain calls, it returns its path.
func (w *writer) burst(rng *rand.Rand) (interruptible string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if d := w.current; d == nil || d.calls >= directoryCalls || d.ifApplied != nil || d.checked {
		w.current = nil
		if w.makeRoom(rng) != nil || w.begin() != nil {
			return ""
		}
	}
	d, before := w.current, w.current.created
	var err error
	for i := 0; i < burstCalls && err == nil; i++ {
		err = w.call(func(mount string) error { return d.change(mount, w.all.next, rng) })
	}
	if d.created > before {
		w.all.noteWritten()
	}
	if err != nil || d.calls < 2*burstCalls || d.calls+burstCalls > plainCalls {
		return ""
	}
	return d.path
}

func (w *writer) call(f func(mount string) error) error {
	began := time.Now()
	err := w.all.count(w.own.use(w.thread, f))
	w.all.noteCall(SmallCall{Mount: w.own.Dir, Began: began, Took: time.Since(began)})
	return err
}

func (w *writer) begin() error {
	d := newDirectory(filepath.Join(w.home, fmt.Sprintf("d%d", int64(w.all.next()))))
	err := w.call(func(mount string) error { return os.MkdirAll(filepath.Join(mount, d.path), 0o700) })
	if err == nil {
		w.current, w.dirs = d, append(w.dirs, d)
	}
	return err
}

// makeRoom checks and removes a directory if the writer has too many. It takes a random one,
// so that some live through many faults.
func (w *writer) makeRoom(rng *rand.Rand) error {
	for len(w.dirs) >= keptDirectories {
		i := slices.IndexFunc(w.dirs, func(d *directory) bool { return d.removing })
		if i < 0 {
			i = rng.IntN(len(w.dirs))
		}
		d := w.dirs[i]
		if !d.removing {
			if _, err := w.compare(d); err != nil {
				return w.all.count(err)
			}
			d.removing = true
		}
		if !d.removed {
			if err := w.remove(d); err != nil {
				return err
			}
			d.removed = true
		}
		if _, err := w.compare(d); err != nil {
			return w.all.count(err)
		}
		w.dirs = slices.Delete(w.dirs, i, i+1)
	}
	return nil
}

// remove deletes a directory, with one timed call for each of its files.
func (w *writer) remove(d *directory) error {
	var entries []os.DirEntry
	err := w.call(func(mount string) (err error) {
		entries, err = os.ReadDir(filepath.Join(mount, d.path))
		return unlessAbsent(err)
	})
	if err != nil {
		return err
	}
	for _, e := range entries {
		err := w.call(func(mount string) error { return unlessAbsent(os.Remove(filepath.Join(mount, d.path, e.Name()))) })
		if err != nil {
			return err
		}
	}
	return w.call(func(mount string) error { return os.RemoveAll(filepath.Join(mount, d.path)) })
}

func (w *writer) compare(d *directory) (bytes int64, err error) {
	err = w.other.use(w.thread, func(mount string) (err error) {
		bytes, err = d.check(mount)
		return err
	})
	if errors.Is(err, ErrLost) {
		w.all.noteLost(err)
	}
	d.checked = d.checked || err == nil
	return bytes, err
}

func (w *writer) check(ctx context.Context, all bool, total *atomic.Int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, d := range w.dirs {
		if d.checked && !all || d.removing && !d.removed {
			continue
		}
		for began := time.Now(); ; time.Sleep(pace) {
			bytes, err := w.compare(d)
			if err == nil {
				total.Add(bytes)
				break
			}
			if errors.Is(err, ErrLost) || ctx.Err() != nil || time.Since(began) > readBackTime {
				return err
			}
		}
	}
	return nil
}
