package fusefs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// newEngines returns mounts of one filesystem, as the product makes them.
func newEngines(t *testing.T, n int) (all []*mount.FS) {
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	_, err := machine.NewClient(mem, ns).Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	for range n {
		fs, err := mount.Open(t.Context(), mount.Config{Store: mem, FS: ns, Host: "test"})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, fs.Close(context.Background())) })
		all = append(all, fs)
	}
	return all
}

// TestTwoMounts does what is hard for two kernels that share files.
func TestTwoMounts(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])

	require.NoError(t, os.WriteFile(filepath.Join(here, "f"), []byte("from here"), 0o666))
	f, err := os.Open(filepath.Join(there, "f"))
	require.NoError(t, err)
	defer f.Close()
	require.Equal(t, "from here", readFile(t, f.Name()))
	require.NoError(t, os.WriteFile(filepath.Join(here, "f"), []byte("again"), 0o666))
	require.Equal(t, "again", readFile(t, f.Name()))
	require.NoError(t, os.Remove(filepath.Join(here, "f")))
	b := make([]byte, 5)
	_, err = f.ReadAt(b, 0)
	require.NoError(t, err, "it is open")
	require.Equal(t, "again", string(b))
	_, err = os.Stat(f.Name())
	require.ErrorIs(t, err, os.ErrNotExist)
}

// TestOpenFilesShowWhatOthersWrite reads through a descriptor, for which the kernel asks for no
// name: databases do so when they have got a lock.
func TestOpenFilesShowWhatOthersWrite(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	name, text := filepath.Join(here, "f"), ""
	require.NoError(t, os.WriteFile(name, nil, 0o666))
	f, err := os.Open(filepath.Join(there, "f"))
	require.NoError(t, err)
	defer f.Close()
	for i := range 30 {
		text += fmt.Sprintln(i)
		require.NoError(t, os.WriteFile(name, []byte(text), 0o666))
		b := make([]byte, len(text))
		_, err := f.ReadAt(b, 0)
		require.NoError(t, err)
		require.Equal(t, text, string(b))
	}
}

// TestTwoMountsAppend appends to one file from two mounts at once.
func TestTwoMountsAppend(t *testing.T) {
	const lines = 200
	var all sync.WaitGroup
	var log string
	for i, fs := range newEngines(t, 2) {
		log = filepath.Join(mounted(t, fs), "log")
		f, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
		require.NoError(t, err)
		all.Go(func() {
			defer f.Close()
			for j := range lines {
				if _, err := fmt.Fprintf(f, "%d-%d\n", i, j); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	var next [2]int
	for line := range strings.Lines(readFile(t, log)) {
		var i, j int
		_, err := fmt.Sscanf(line, "%d-%d\n", &i, &j)
		require.NoError(t, err, "%q", line)
		require.Equal(t, next[i], j, "lines of one are in order")
		next[i]++
	}
	require.Equal(t, [2]int{lines, lines}, next)
}

// Any timeout lasts a tick of the kernel's clock, in which only a fast host can write and take a lock.
func TestUnleasedFileAttributesHaveNoTimeout(t *testing.T) {
	require.Zero(t, valid(&machine.Attr{Type: machine.TypeFile}))
}
