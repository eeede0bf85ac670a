package testproc

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const freezerVariable = "CAIRN_TEST_FREEZE"

// A filesystem is thawed even if the process that froze it is killed.
func TestFreezeEndsWithItsProcess(t *testing.T) {
	if dir := os.Getenv(freezerVariable); dir != "" {
		thaw, err := Freeze(dir)
		require.NoError(t, err)
		defer thaw()
		os.Stdout.WriteString("frozen")
		time.Sleep(time.Hour)
	}
	disk, err := NewExtraDisk(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Skip("needs root and loop devices:", err)
	}
	defer func() {
		// The disk is busy until fsfreeze has exited.
		require.Eventually(t, func() bool { return disk.machine.off() == nil }, time.Minute, 10*time.Millisecond)
	}()
	freezer := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	freezer.Env = append(os.Environ(), freezerVariable+"="+disk.Dir)
	out, err := freezer.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, Spawn(freezer))
	said := make([]byte, 64)
	n, err := out.Read(said)
	require.NoError(t, err)
	require.Equal(t, "frozen", string(said[:n]))

	written := make(chan error, 1)
	go func() { written <- os.WriteFile(filepath.Join(disk.Dir, "file"), nil, 0o600) }()
	time.Sleep(200 * time.Millisecond)
	hung := len(written) == 0
	require.NoError(t, freezer.Process.Kill())
	require.Error(t, freezer.Wait())
	require.NoError(t, <-written)
	require.True(t, hung, "a write completed while the filesystem was frozen")
}
