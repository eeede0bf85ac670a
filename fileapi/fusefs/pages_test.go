package fusefs

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// watch has attributes of a file requested in every way, until the result is called.
func watch(path string) (stop func()) {
	var ended atomic.Bool
	var all sync.WaitGroup
	for _, look := range []func(){
		func() { _, _ = os.Stat(path) },
		func() { _ = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, new(unix.Statx_t)) },
		func() { _, _ = os.ReadDir(filepath.Dir(path)) },
	} {
		all.Go(func() {
			for !ended.Load() {
				look()
			}
		})
	}
	return func() {
		ended.Store(true)
		all.Wait()
	}
}

// Programs that follow a log get exactly what another host appends, while others look at its size.
func TestFollowAnotherHostsLog(t *testing.T) {
	const appends, record = 1000, "one more line\n"
	fs := newEngines(t, 2)
	here, there := filepath.Join(mounted(t, fs[0]), "log"), filepath.Join(mounted(t, fs[1]), "log")
	w, err := os.OpenFile(here, os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0o600)
	require.NoError(t, err)
	defer w.Close()
	defer watch(there)()

	var written atomic.Int64
	var ended atomic.Bool
	var readers sync.WaitGroup
	defer readers.Wait()
	defer ended.Store(true)
	for range 3 {
		r, err := os.Open(there)
		require.NoError(t, err)
		readers.Go(func() {
			defer r.Close()
			var got bytes.Buffer
			for last := false; !last; {
				last = ended.Load()
				least := written.Load()
				_, err := io.Copy(&got, r)
				if !assert.NoError(t, err) || !assert.GreaterOrEqual(t, int64(got.Len()), least, "the end came early") {
					return
				}
			}
			assert.Zero(t, bytes.Count(got.Bytes(), []byte{0}), "zero bytes were read")
			assert.True(t, got.String() == strings.Repeat(record, appends))
		})
	}
	for range appends {
		_, err := w.WriteString(record)
		require.NoError(t, err)
		written.Add(int64(len(record)))
	}
}

// The first read after another host's overwrite is right even if size and mtime stay, as with
// `rsync --inplace --times`.
func TestOverwriteThatKeepsSizeAndTime(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := filepath.Join(mounted(t, fs[0]), "f"), filepath.Join(mounted(t, fs[1]), "f")
	require.NoError(t, os.WriteFile(here, []byte("000"), 0o600))
	info, err := os.Stat(here)
	require.NoError(t, err)
	w, err := os.OpenFile(here, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer w.Close()
	r, err := os.Open(there)
	require.NoError(t, err)
	defer r.Close()
	for i := range 20 {
		text := fmt.Sprintf("%03d", i)
		_, err := w.WriteAt([]byte(text), 0)
		require.NoError(t, err)
		require.NoError(t, os.Chtimes(here, info.ModTime(), info.ModTime()))
		got := make([]byte, len(text))
		_, err = r.ReadAt(got, 0)
		require.NoError(t, err)
		require.Equal(t, text, string(got))
	}
}
