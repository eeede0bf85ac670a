package fusefs

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// sharedPage is a mapping. Only system calls touch it: a page fault in Go code would block the
// garbage collector, and with it the mount in this process.
type sharedPage struct {
	t    *testing.T
	page []byte
	r, w *os.File
}

func mapPage(t *testing.T, f *os.File) *sharedPage {
	page, err := unix.Mmap(int(f.Fd()), 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	require.NoError(t, err)
	r, w, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() {
		r.Close()
		w.Close()
		require.NoError(t, unix.Munmap(page))
	})
	return &sharedPage{t, page, r, w}
}

func (p *sharedPage) copy(to, from []byte) {
	_, err := p.w.Write(from)
	require.NoError(p.t, err)
	_, err = p.r.Read(to)
	require.NoError(p.t, err)
}

func (p *sharedPage) load() byte {
	b := make([]byte, 1)
	p.copy(b, p.page)
	return b[0]
}

func (p *sharedPage) store(b byte) { p.copy(p.page, []byte{b}) }

// Two hosts count in a mapping, without msync. A downgrade publishes the change as an unlock does.
func TestLocksRefreshAndWriteMappedPages(t *testing.T) {
	fs := newEngines(t, 2)
	dirs := []string{mounted(t, fs[0]), mounted(t, fs[1])}
	for name, set := range lockKinds {
		t.Run(name, func(t *testing.T) {
			require.NoError(t, os.WriteFile(filepath.Join(dirs[0], name), []byte{0}, 0o600))
			files := []*os.File{openAt(t, filepath.Join(dirs[0], name), 0), openAt(t, filepath.Join(dirs[1], name), 0)}
			pages := []*sharedPage{mapPage(t, files[0]), mapPage(t, files[1])}
			for i := range byte(20) {
				me, other := i%2, 1-i%2
				require.NoError(t, set(files[me], unix.F_WRLCK))
				require.Equal(t, i, pages[me].load())
				pages[me].store(i + 1)
				if i%3 == 0 {
					require.NoError(t, set(files[me], unix.F_RDLCK))
					require.NoError(t, set(files[other], unix.F_RDLCK))
					require.Equal(t, i+1, pages[other].load())
					require.NoError(t, set(files[other], unix.F_UNLCK))
				}
				require.NoError(t, set(files[me], unix.F_UNLCK))
			}
		})
	}
}

func TestOffsetAfterALockedAppend(t *testing.T) {
	const record = "record\n"
	fs := newEngines(t, 2)
	dirs := []string{mounted(t, fs[0]), mounted(t, fs[1])}
	for name, set := range lockKinds {
		path := filepath.Join(dirs[0], name)
		require.NoError(t, os.WriteFile(path, nil, 0o600))
		files := []*os.File{openAt(t, path, os.O_APPEND), openAt(t, filepath.Join(dirs[1], name), os.O_APPEND)}
		want := ""
		for i := range 10 {
			f := files[i%2]
			require.NoError(t, set(f, unix.F_WRLCK))
			_, err := f.WriteString(record)
			require.NoError(t, err)
			want += record
			off, err := f.Seek(0, io.SeekCurrent)
			require.NoError(t, err)
			require.EqualValues(t, len(want), off, name)
			require.NoError(t, set(f, unix.F_UNLCK))
		}
		require.Equal(t, want, readFile(t, path))
	}
}
