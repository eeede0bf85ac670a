package fusefs

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A program that follows a file, as `tail -f` does, never reads the zeros behind the former end of
// a cached page.
func TestReadWhileAppending(t *testing.T) {
	t.Run("O_APPEND", func(t *testing.T) { readWhileAppending(t, os.O_APPEND, 0) })
	t.Run("O_DIRECT", func(t *testing.T) { readWhileAppending(t, unix.O_DIRECT, 0) })
	// As fdopen(3) does. Such writes go through the page cache.
	t.Run("F_SETFL", func(t *testing.T) { readWhileAppending(t, 0, os.O_APPEND) })
}

func readWhileAppending(t *testing.T, flags, later int) {
	const appends, record = 2000, "record\n"
	path := filepath.Join(mounted(t, newEngines(t, 1)[0]), "log")
	w, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|flags, 0o600)
	require.NoError(t, err)
	defer w.Close()
	_, err = unix.FcntlInt(w.Fd(), unix.F_SETFL, flags|later)
	require.NoError(t, err)
	r, err := os.Open(path)
	require.NoError(t, err)
	defer r.Close()

	written := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < appends && err == nil; i++ {
			_, err = w.WriteString(record)
		}
		written <- err
	}()
	var got bytes.Buffer
	for done := false; !done; {
		done = len(written) > 0
		_, err := io.Copy(&got, r)
		require.NoError(t, err)
	}
	require.NoError(t, <-written)
	require.Zero(t, bytes.Count(got.Bytes(), []byte{0}), "zero bytes were read")
	require.True(t, bytes.Equal(bytes.Repeat([]byte(record), appends), got.Bytes()))
}
