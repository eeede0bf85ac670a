package workload

import (
	"errors"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireThread skips in a container that forbids unshare.
func requireThread(t *testing.T, err error) {
	if errors.Is(err, syscall.EPERM) {
		t.Skip(err)
	}
	require.NoError(t, err)
}

func TestChildrenInheritNoFilesOfAThread(t *testing.T) {
	dir := t.TempDir()
	th, err := startThread(t.Context())
	requireThread(t, err)
	require.NoError(t, th.do(func() error {
		_, err := syscall.Open(dir, syscall.O_RDONLY, 0) // without O_CLOEXEC, so that it would show
		return err
	}))
	out, err := exec.Command("ls", "-l", "/proc/self/fd/").Output()
	require.NoError(t, err)
	require.NotContains(t, string(out), dir)
}
