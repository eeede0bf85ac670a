package contention

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	RunIfWorker()
	os.Exit(m.Run())
}

// local returns options for a local directory, which stands for a correct filesystem.
func local(t *testing.T, work ...string) Options {
	dir := t.TempDir()
	return Options{Mounts: []string{dir, dir}, Work: work, Patience: time.Minute}
}

func TestALocalFilesystemPasses(t *testing.T) {
	o := local(t, slices.DeleteFunc(Names(), func(name string) bool { return name == treesWork })...)
	o.Duration = 300 * time.Millisecond
	progress, err := Run(t.Context(), o)
	require.NoError(t, err)
	require.Len(t, progress, len(o.Work))
	for _, p := range progress {
		require.GreaterOrEqual(t, p.Least, int64(MinRounds), p.Work)
	}
}

// The mounts have files of the same name and content, but these are different files.
func TestMountsThatShareNothingFail(t *testing.T) {
	for _, work := range []string{"flock-write", "ofd-mmap", "log", "locked-log"} {
		o := local(t, work)
		o.Mounts[1] = t.TempDir()
		for _, mount := range o.Mounts {
			for dir, data := range map[string][]byte{countersDir: counterContent(0), logsDir: nil} {
				require.NoError(t, os.Mkdir(filepath.Join(mount, dir), 0o755))
				require.NoError(t, os.WriteFile(filepath.Join(mount, dir, work), data, 0o644))
			}
		}
		_, err := Run(t.Context(), o)
		require.Error(t, err, work)
		require.Regexp(t, "two holders|wrong data|the log ends|offset after", err.Error())
	}
}

func TestASecondHolderIsFound(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "lock"))
	require.NoError(t, err)
	defer f.Close()
	w := &worker{state: &workState{}, rng: (&order{}).random()}
	for modes, conflict := range map[[2]lockMode]bool{
		{shared, shared}: false, {shared, exclusive}: true, {exclusive, shared}: true, {exclusive, exclusive}: true,
	} {
		w.state.holders.Store(modes[0].weight())
		err := w.underLock(f, flockLock, modes[1], func() error { return nil })
		require.Equal(t, conflict, err != nil, "%v: %v", modes, err)
	}
}

func TestEveryByteOfALogIsChecked(t *testing.T) {
	log := slices.Concat(record(0, 0), record(1, 0), record(0, 1))
	check := func(log []byte) error {
		c := logChecker{complete: make([]int64, 2)}
		for piece := range slices.Chunk(log, 7) {
			if _, err := c.Write(piece); err != nil {
				return err
			}
		}
		return c.expect([]int64{2, 1}, true)
	}
	require.NoError(t, check(log))
	for i := range log {
		damaged := bytes.Clone(log)
		damaged[i] = 0
		require.Error(t, check(damaged), "a zero at %d", i)
		require.Error(t, check(log[:i]), "the end at %d", i)
	}
	require.Error(t, check(slices.Concat(log, record(1, 0))), "a repeated record")
}

func TestATreeMustBeExact(t *testing.T) {
	for name, damage := range map[string]func(root string) error{
		"an older file": func(root string) error { return os.WriteFile(root+"/journal0", nil, 0o644) },
		"a missing one": func(root string) error { return os.Remove(root + "/fifo") },
		"other bytes":   func(root string) error { return os.Truncate(root+"/journal1", 10) },
		"another link":  func(root string) error { return os.Link(root+"/linked", root+"/../outside") },
	} {
		root := filepath.Join(t.TempDir(), "tree")
		want, err := plant(root)
		require.NoError(t, errors.Join(err, want.change(root, 0), want.change(root, 1), want.expect(root)))
		require.NoError(t, damage(root))
		require.Error(t, want.expect(root), name)
	}
}

func TestAFailedRestoreIsReported(t *testing.T) {
	o := local(t, treesWork)
	o.Restore = func(context.Context, string) error { return errors.New("two\nlines") }
	_, err := Run(t.Context(), o)
	require.ErrorContains(t, err, ": two\nlines")
}

func TestAHangIsReported(t *testing.T) {
	o := local(t, "flock-write")
	path := filepath.Join(o.Mounts[0], countersDir, "flock-write")
	require.NoError(t, os.Mkdir(filepath.Dir(path), 0o755))
	f, err := os.Create(path)
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, flockLock.set(f, exclusive, true))
	o.Patience = time.Second
	_, err = Run(t.Context(), o)
	require.ErrorIs(t, err, ErrHang)
}

func TestAnEvictionIsReported(t *testing.T) {
	o := local(t, "queue")
	next := uint64(1)
	o.Sessions = func(context.Context) ([]uint64, error) {
		next++
		return []uint64{1, next}, nil
	}
	_, err := Run(t.Context(), o)
	require.EqualError(t, err, "a connected mount was evicted: the sessions were [1 2], and are [1 3]")
}
