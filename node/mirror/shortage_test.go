package mirror

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// No pointer can be read or written, and the directory goes on changing.
func TestMirrorThatEndsWithoutDescriptorsIsNeverRestored(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	var limit unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Max: limit.Max}))
	h.fs.Detach(errors.New("a change was missed"))
	require.NoError(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit))
	found, _ := Find(h.disks)
	require.Nil(t, found)
}

func TestEndedMirrorIsNeverRestored(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	h.fs.End()
	at, problem := h.fs.Disk()
	require.Empty(t, at)
	require.NoError(t, problem)
	found, err := Find(h.disks)
	require.NoError(t, err)
	require.Nil(t, found)
}
