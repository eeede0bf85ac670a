package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheFirstScreenNamesCommandsThatWork(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	require.NoError(t, os.Mkdir("bin", 0o700))
	require.NoError(t, os.WriteFile("bin/cairn", nil, 0o700))
	t.Setenv("PATH", dir)
	require.Equal(t, "./bin/cairn", programName("./bin/cairn"))
	t.Setenv("PATH", filepath.Join(dir, "bin"))
	require.Equal(t, "cairn", programName("./bin/cairn"))
	require.Equal(t, "cairn", programName("cairn"))

	require.NoError(t, os.Mkdir(defaultDir, 0o700))
	require.NotContains(t, (&devRun{Dir: filepath.Join(dir, defaultDir)}).command("status"), "--admin")
	require.Contains(t, (&devRun{Dir: "my data"}).command("status"), " status --admin 'my data'")
}
