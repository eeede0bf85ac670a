package chaos

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARestartHidesNoDataRace(t *testing.T) {
	r := &run{Options: Options{Dir: t.TempDir()}}
	require.NoError(t, os.WriteFile(filepath.Join(r.Dir, "a1.log"), []byte("ready\npanic: no space\nready\n"), 0o600))
	r.checkLogs()
	require.Empty(t, r.report.Failures)

	require.NoError(t, os.WriteFile(filepath.Join(r.Dir, "b1.log"), []byte("ready\nWARNING: DATA RACE\nready\n"), 0o600))
	r.checkLogs()
	require.Len(t, r.report.Failures, 2)
	require.Contains(t, r.report.Failures[0], "b1.log")
	require.Contains(t, r.report.Failures[1], "panic: no space")
}
