package fusefs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// The first write-back has found the old size.
func TestWriteBackRightAfterAnotherDoesNotUndoATruncation(t *testing.T) {
	for name, write := range map[string]func(*os.File) error{
		"fsync": (*os.File).Sync,
		"close": func(f *os.File) error {
			fd, err := unix.Dup(int(f.Fd()))
			require.NoError(t, err)
			return unix.Close(fd)
		},
	} {
		here, there := sharedFile(t)
		require.NoError(t, os.WriteFile(there, []byte("xxxxxxxx"), 0o600))
		f := openFile(t, here, os.O_RDWR)
		page := mapPage(t, f)
		page.store('A')
		require.NoError(t, write(f), name)
		require.Equal(t, "Axxxxxxx", readFile(t, there), name)
		page.store('B')
		require.NoError(t, os.Truncate(there, 3))
		require.NoError(t, f.Sync())
		require.Equal(t, "Bxx", readFile(t, there), name)
	}
}

func TestNewNamesLeadToWhatWasWrittenThroughAMapping(t *testing.T) {
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	for way, c := range map[string]struct {
		publish        func(from, to string) error
		from, to, file string
	}{
		"rename":    {os.Rename, "tmp/sub/f", "final", "final"},
		"link":      {os.Link, "tmp/sub/f", "final", "final"},
		"directory": {os.Rename, "tmp", "done", "done/sub/f"},
	} {
		t.Run(way, func(t *testing.T) {
			dir := filepath.Join(here, way)
			makeDirs(t, dir, "tmp/sub")
			require.NoError(t, os.WriteFile(dir+"/tmp/sub/f", []byte{0}, 0o600))
			mapPage(t, openAt(t, dir+"/tmp/sub/f", 0)).store('x')
			require.NoError(t, c.publish(filepath.Join(dir, c.from), filepath.Join(dir, c.to)))
			require.Equal(t, "x", readFile(t, filepath.Join(there, way, c.file)))
		})
	}
}
