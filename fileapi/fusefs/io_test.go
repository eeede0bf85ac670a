package fusefs

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// mapping is a page of a file in memory. It is touched by system calls alone: a thread
// of ours that waits in a page fault cannot be stopped by the runtime, which then stops
// the one that would answer.
type mapping struct {
	page []byte
	r, w int
}

func newMapping(t *testing.T, path string, flags int) *mapping {
	f, err := os.OpenFile(path, flags, 0)
	require.NoError(t, err)
	defer f.Close()
	prot := unix.PROT_READ
	if flags&os.O_RDWR != 0 {
		prot |= unix.PROT_WRITE
	}
	m := &mapping{}
	m.page, err = unix.Mmap(int(f.Fd()), 0, os.Getpagesize(), prot, unix.MAP_SHARED)
	require.NoError(t, err)
	var p [2]int
	require.NoError(t, unix.Pipe2(p[:], unix.O_CLOEXEC))
	m.r, m.w = p[0], p[1]
	t.Cleanup(func() {
		require.NoError(t, unix.Munmap(m.page))
		unix.Close(m.r)
		unix.Close(m.w)
	})
	return m
}

func (m *mapping) read(t *testing.T, n int) string {
	_, err := unix.Write(m.w, m.page[:n])
	require.NoError(t, err)
	b := make([]byte, n)
	_, err = unix.Read(m.r, b)
	require.NoError(t, err)
	return string(b)
}

func (m *mapping) write(t *testing.T, s string) {
	_, err := unix.Write(m.w, []byte(s))
	require.NoError(t, err)
	_, err = unix.Read(m.r, m.page[:len(s)])
	require.NoError(t, err)
	require.NoError(t, unix.Msync(m.page, unix.MS_SYNC))
}

func readFile(t *testing.T, path string) string {
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(b)
}

// TestAppendsMeet appends from here and elsewhere, so that the kernel is wrong about
// where the end is.
func TestAppendsMeet(t *testing.T) {
	r := newRows(t)
	dir := mounted(t, r)
	n := r.put(t, "f", "")
	f, err := os.OpenFile(filepath.Join(dir, "f"), os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	defer f.Close()
	other := &file{rows: r, n: n}
	for range 3 {
		_, err = f.WriteString("here ")
		require.NoError(t, err)
		_, err = other.Write(t.Context(), []byte("there "), -1)
		require.NoError(t, err)
	}
	require.Equal(t, "here there here there here there ", readFile(t, f.Name()))
}

// TestAppendsInTheMiddleOfAWrite moves the end after the kernel has asked for it.
func TestAppendsInTheMiddleOfAWrite(t *testing.T) {
	r := &racing{rows: newRows(t)}
	n := r.put(t, "f", "")
	dir := mounted(t, r)
	f, err := os.OpenFile(filepath.Join(dir, "f"), os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	defer f.Close()
	r.onWrite = func() { _, _ = (&file{rows: r.rows, n: n}).Write(context.Background(), []byte("there "), -1) }
	_, err = f.WriteString("here")
	require.NoError(t, err)
	require.Equal(t, "there here", readFile(t, f.Name()))
}

// TestMappedChangesOfAnAppendingFile changes a file in its middle through a mapping. The
// kernel writes that by a file that was opened for appending.
func TestMappedChangesOfAnAppendingFile(t *testing.T) {
	f := filepath.Join(mounted(t, newEngines(t, 1)[0]), "f")
	require.NoError(t, os.WriteFile(f, []byte("one two"), 0o600))
	newMapping(t, f, os.O_RDWR|os.O_APPEND).write(t, "two")
	require.Equal(t, "two two", readFile(t, f))
}

// racing lets something happen just before a call.
type racing struct {
	*rows
	once            sync.Once
	onOpen, onWrite func()
}

func (r *racing) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	if r.onOpen != nil {
		r.once.Do(r.onOpen)
	}
	f, err := r.rows.Open(ctx, who, n, flags)
	return &racingFile{f, r}, err
}

type racingFile struct {
	mount.File
	r *racing
}

func (f *racingFile) Write(ctx context.Context, p []byte, off int64) (int, error) {
	if f.r.onWrite != nil {
		f.r.once.Do(f.r.onWrite)
	}
	return f.File.Write(ctx, p, off)
}

// TestReplacedFilesAreFoundAgain replaces a file after its path was walked and before it is
// opened. Whoever opens it gets the new one.
func TestReplacedFilesAreFoundAgain(t *testing.T) {
	r := &racing{rows: newRows(t)}
	r.put(t, "f", "old")
	remove := machine.Remove{Caller: machine.Caller{Session: r.session}, Dir: machine.Root, Name: "f"}
	r.onOpen = func() {
		_, err := r.Client.Remove(context.Background(), &remove)
		require.NoError(t, err)
		r.put(t, "f", "new")
	}
	dir := mounted(t, r)
	require.Equal(t, "new", readFile(t, filepath.Join(dir, "f")))

	fd, err := unix.Open(filepath.Join(dir, "f"), unix.O_PATH|unix.O_CLOEXEC, 0)
	require.NoError(t, err)
	defer unix.Close(fd)
	_, err = r.Client.Remove(t.Context(), &remove)
	require.NoError(t, err)
	var s unix.Stat_t
	require.Equal(t, unix.ESTALE, unix.Fstat(fd, &s), "nothing to find again")
}
