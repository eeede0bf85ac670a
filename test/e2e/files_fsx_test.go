package e2e

import (
	"bufio"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var fsxProgram = flag.String("fsx", "", "path of fsx from xfstests, to run on a mount while nodes die")

// exercise runs fsx. It prints a line for each operation, and ends only at an error or a difference.
func (l *fileLoad) exercise(t *testing.T, seed uint64, dir string) {
	fsx := exec.CommandContext(t.Context(), *fsxProgram, "-d", "-c", "20", "-S", fmt.Sprint(1+seed%1e9), "-P", t.TempDir(), filepath.Join(dir, "fsx"))
	out, err := fsx.StdoutPipe()
	require.NoError(t, err)
	fsx.Stderr = fsx.Stdout
	require.NoError(t, fsx.Start())
	lines, read := bufio.NewScanner(out), 0
	t.Cleanup(func() {
		require.EqualError(t, fsx.Wait(), "signal: killed")
		t.Logf("fsx printed %d lines", read)
	})
	var last []string
	l.add("fsx", func() error {
		if !lines.Scan() || strings.HasPrefix(lines.Text(), "LOG DUMP") {
			return fmt.Errorf("it gives up:\n%s", strings.Join(last, "\n"))
		}
		read++
		last = append(last[max(0, len(last)-50):], lines.Text())
		return nil
	})
}
