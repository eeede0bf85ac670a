package e2e

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fileLoad is what programs do with files on several mounts, each one step after the other,
// and what came of it. Nothing that happens to nodes is an excuse for a call that fails.
type fileLoad struct {
	dirs []string // the directory of the load, as each mount shows it
	jobs []fileJob
	// checks compare what a mount shows with what was done, when all have stopped.
	checks []func(dir string) error
	acks   *acks

	mu     sync.Mutex
	failed []string
}

// fileJob is a program. Time without a step counts for all of one name together.
type fileJob struct {
	name string
	step func() error
}

// newFileLoad has every mount append, lock, count, and change names, and some write files and
// a database that only they use.
func newFileLoad(t *testing.T, seed uint64, dirs []string) *fileLoad {
	l := &fileLoad{dirs: dirs, acks: newAcks()}
	l.appendTo(t, "log")
	l.countIn(t, "flock", flocked)
	l.countIn(t, "record lock", recordLocked)
	l.changeNames(seed)
	for i := range 2 {
		l.write(t, i, rand.New(rand.NewPCG(seed, uint64(i))))
	}
	l.replaceFiles(dirs[0])
	if *fsxProgram != "" {
		l.exercise(t, seed, dirs[1])
	}
	db := openSQLite(t, dirs[0])
	l.add("sqlite", db.insert)
	l.checks = append(l.checks, func(dir string) error {
		db.file = filepath.Join(dir, filepath.Base(db.file))
		db.requireWhole()
		return nil
	})
	return l
}

func (l *fileLoad) add(name string, step func() error) { l.jobs = append(l.jobs, fileJob{name, step}) }

func (l *fileLoad) run(ctx context.Context) {
	var running sync.WaitGroup
	for _, j := range l.jobs {
		l.acks.expect(j.name)
		running.Go(func() {
			for ctx.Err() == nil {
				began := time.Now()
				if err := j.step(); err != nil {
					l.fail(j.name, began, err)
					return
				}
				l.acks.add(j.name, began)
			}
		})
	}
	running.Wait()
}

func (l *fileLoad) fail(what string, began time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = append(l.failed, fmt.Sprintf("%s, begun %s, ended %s: %v", what,
		began.Format("15:04:05.000"), time.Now().Format("15:04:05.000"), err))
}

func (l *fileLoad) cut() measured { return l.acks.cut() }

// maxStall is longer for a node that hangs: what a program does takes several calls, and each
// may be the first that finds it silent.
func (l *fileLoad) maxStall(hangs bool) time.Duration {
	if hangs {
		return 15 * time.Second
	}
	return 10 * time.Second
}

// excuse excuses nothing: without a quorum calls wait.
func (l *fileLoad) excuse(time.Time) {}

func (l *fileLoad) trouble() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	failed := l.failed
	l.failed = nil
	return failed
}

// readAll compares what each mount shows with what was done.
func (l *fileLoad) readAll(context.Context) int {
	for _, dir := range l.dirs {
		for _, check := range l.checks {
			if err := check(dir); err != nil {
				l.fail("check in "+dir, time.Now(), err)
			}
		}
	}
	return len(l.dirs) * len(l.checks)
}

// openAll opens a file on every mount until the test ends.
func (l *fileLoad) openAll(t *testing.T, name string, flags int) (files []*os.File) {
	for _, dir := range l.dirs {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_RDWR|flags, 0o644)
		require.NoError(t, err)
		t.Cleanup(func() { f.Close() })
		files = append(files, f)
	}
	return files
}

// replaceFiles writes one file after the other, as careful programs do: under another name
// first, which then replaces what was there.
func (l *fileLoad) replaceFiles(dir string) {
	n := 0
	name := func(i int) string { return fmt.Sprintf("%d.bin", i%40) }
	size := func(i int) int { return 1000 << (i % 12) } // in rows, in packs, and in blobs of their own
	l.add("replace files", func() error {
		temporary := filepath.Join(dir, "new")
		if err := os.WriteFile(temporary, random(byte(n), size(n)), 0o644); err != nil {
			return err
		}
		n++
		return os.Rename(temporary, filepath.Join(dir, name(n-1)))
	})
	l.checks = append(l.checks, func(dir string) error {
		for i := max(0, n-40); i < n; i++ {
			b, err := os.ReadFile(filepath.Join(dir, name(i)))
			if err != nil {
				return err
			}
			if string(b) != string(random(byte(i), size(i))) {
				return fmt.Errorf("file %d is not what was written", i)
			}
		}
		return nil
	})
}

var errOther = errors.New("it reads as something else than was written")

// write has one mount write, anywhere in a file, and the next one read it.
func (l *fileLoad) write(t *testing.T, i int, rng *rand.Rand) {
	const most = 300 << 10
	name := fmt.Sprintf("written-%d", i)
	f, err := os.Create(filepath.Join(l.dirs[i], name))
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	var want []byte
	requireSame := func(dir string, off, n int) error {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		defer f.Close()
		s, err := f.Stat()
		if err != nil {
			return err
		}
		got := make([]byte, n)
		if _, err = f.ReadAt(got, int64(off)); err != nil {
			return err
		}
		if s.Size() != int64(len(want)) || string(got) != string(want[off:off+n]) {
			return fmt.Errorf("%w: %d of %d bytes from %d on, in %s", errOther, n, s.Size(), off, f.Name())
		}
		return nil
	}
	l.add(name, func() error {
		off, n := rng.IntN(most), 1+rng.IntN(1<<rng.IntN(16))
		if rng.IntN(10) == 0 {
			want = append(want, make([]byte, max(0, off-len(want)))...)[:off]
			if err := f.Truncate(int64(off)); err != nil {
				return err
			}
		}
		want = append(want, make([]byte, max(0, off+n-len(want)))...)
		copy(want[off:], random(byte(rng.Uint32()), n))
		if _, err := f.WriteAt(want[off:off+n], int64(off)); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		off = rng.IntN(len(want))
		return requireSame(l.dirs[i+1], off, rng.IntN(min(64<<10, len(want)-off)+1))
	})
	l.checks = append(l.checks, func(dir string) error { return requireSame(dir, 0, len(want)) })
}
