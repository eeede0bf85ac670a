package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Each change of one mount is seen by the other at once, though that has just looked and
// remembers what there was. They change in turn.
func testFilesSeen(t *testing.T, _ *testproc.Cluster, here, there string) {
	in := [2]string{here, there}
	writeFile(t, filepath.Join(here, "f"), 5000)
	for i, change := range []struct {
		what string
		make func(path func(name string) string) error
	}{
		{"create", func(path func(string) string) error { return os.WriteFile(path("new"), []byte("a"), 0o644) }},
		{"create again", func(path func(string) string) error { return os.WriteFile(path("other"), []byte("b"), 0o644) }},
		{"overwrite with as many bytes", func(path func(string) string) error { return os.WriteFile(path("f"), random(7, 5000), 0o644) }},
		{"write without truncation", func(path func(string) string) error { return overwrite(path("f"), "as many") }},
		{"grow", func(path func(string) string) error { return os.WriteFile(path("f"), random(8, 300_000), 0o644) }},
		{"truncate", func(path func(string) string) error { return os.Truncate(path("f"), 3) }},
		{"grow by a hole", func(path func(string) string) error { return os.Truncate(path("f"), 9000) }},
		{"chmod", func(path func(string) string) error { return os.Chmod(path("f"), 0o600) }},
		{"rename", func(path func(string) string) error { return os.Rename(path("f"), path("moved")) }},
		{"rename over", func(path func(string) string) error { return os.Rename(path("moved"), path("new")) }},
		{"link", func(path func(string) string) error { return os.Link(path("new"), path("f")) }},
		{"set times", func(path func(string) string) error { return os.Chtimes(path("f"), time.Time{}, time.Unix(1, 0)) }},
		{"unlink", func(path func(string) string) error { return os.Remove(path("new")) }},
		{"unlink again", func(path func(string) string) error { return os.Remove(path("other")) }},
		{"replace a file by a directory", func(path func(string) string) error {
			if err := os.Remove(path("f")); err != nil {
				return err
			}
			return os.Mkdir(path("f"), 0o700)
		}},
	} {
		var before string
		for range 5 { // what is asked for again is remembered
			before = look(t, in[1-i%2])
		}
		require.NoError(t, change.make(func(name string) string { return filepath.Join(in[i%2], name) }), change.what)
		after := look(t, in[1-i%2])
		require.NotEqual(t, before, after, change.what)
		require.Equal(t, look(t, in[i%2]), after, change.what)
	}
	replaced(t, in)
}

func overwrite(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err := f.WriteString(text); err != nil {
		return err
	}
	return f.Close()
}

// look tells all that a directory shows: its listing, what is in it, and what is not.
func look(t *testing.T, dir string) string {
	var out strings.Builder
	listed, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, e := range listed {
		fmt.Fprintln(&out, "listed", e.Name(), e.Type())
	}
	for _, name := range []string{"f", "new", "other", "moved"} {
		s, err := os.Lstat(filepath.Join(dir, name))
		if err != nil {
			require.ErrorIs(t, err, os.ErrNotExist)
			fmt.Fprintln(&out, name, "is not there")
			continue
		}
		b, err := os.ReadFile(filepath.Join(dir, name))
		fmt.Fprintln(&out, name, s.Mode(), s.Size(), s.ModTime().UnixNano(), sumOf(b), err != nil)
	}
	return out.String()
}

// replaced has one mount rename new files over one that the other reads all the while: it is
// always there, whole, and never an older one than before.
func replaced(t *testing.T, in [2]string) {
	const times = 60
	text := func(i int) string { return strings.Repeat(fmt.Sprintf("%08d\n", i), 100) }
	current, next := filepath.Join(in[0], "current"), filepath.Join(in[0], "next")
	require.NoError(t, os.WriteFile(current, []byte(text(0)), 0o644))
	var done atomic.Int64
	go func() {
		defer done.Store(times)
		for i := 1; i < times; i++ {
			if err := os.WriteFile(next, []byte(text(i)), 0o644); err != nil {
				t.Error(err)
				return
			}
			if err := os.Rename(next, current); err != nil {
				t.Error(err)
				return
			}
			done.Store(int64(i))
		}
	}()
	for seen := 0; seen < times-1 && !t.Failed(); {
		least := max(seen, int(done.Load()))
		b, err := os.ReadFile(filepath.Join(in[1], "current"))
		require.NoError(t, err)
		_, err = fmt.Sscanf(string(b), "%d", &seen)
		require.NoError(t, err)
		require.Equal(t, text(seen), string(b))
		require.GreaterOrEqual(t, seen, min(least, times-1))
	}
}
