package compat

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// releases are the released commits, oldest first. What any of them stored must open.
var releases = []release{
	"d3c8829",
	"d528cad7", // 0.2.0
	"8620685a", // 0.3.0
}

// previous is the release whose programs must keep working, and whose clusters upgrade without downtime.
var previous = releases[len(releases)-1]

var (
	record   = flag.String("record", "", "write testdata/COMMIT from this release")
	prebuilt = flag.String("prebuilt", os.Getenv("TEST_CAIRN_RELEASES"), "a directory with binaries named cairn-COMMIT, to use instead of building those releases")
)

// repository is the root of today's source.
const repository = "../.."

// today is the binary under test.
var today string

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	if dir := os.Getenv(crashDirEnv); dir != "" {
		return openAndCrash(dir, os.Getenv(crashAtEnv))
	}
	dir, err := os.MkdirTemp("", "cairn-compat-")
	if err == nil {
		defer os.RemoveAll(dir)
		today, err = testproc.Build(context.Background(), dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// release is a released commit.
type release string

func eachRelease(t *testing.T, test func(*testing.T, release)) {
	for _, r := range releases {
		t.Run(string(r), func(t *testing.T) { test(t, r) })
	}
}

// eachOldRelease leaves out the previous release.
func eachOldRelease(t *testing.T, test func(*testing.T, release)) {
	for _, r := range releases[:len(releases)-1] {
		t.Run(string(r), func(t *testing.T) { test(t, r) })
	}
}

// file returns the path of a file in the release's recording.
func (r release) file(name string) string { return filepath.Join("testdata", string(r), name) }

// build extracts the release from the repository's history and compiles it.
func (r release) build(t *testing.T) (binary, source string) {
	t.Helper()
	source = t.TempDir()
	archive := filepath.Join(t.TempDir(), "source.tar")
	out, err := exec.CommandContext(t.Context(), "git", "-C", repository, "archive", "-o", archive, string(r)).CombinedOutput()
	require.NoError(t, err, "%sthis test needs the full history; in a shallow clone, run `git fetch --unshallow`", out)
	program(t, "tar", "-xf", archive, "-C", source)
	binary = filepath.Join(*prebuilt, "cairn-"+string(r))
	if _, err := os.Stat(binary); *prebuilt != "" && err == nil {
		return binary, source
	}
	binary = filepath.Join(t.TempDir(), "cairn")
	// With -trimpath the build cache works although the source directory is new each time.
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-pgo=off", "-ldflags=-s -w", "-o", binary, "./cmd/cairn")
	build.Dir, build.Env = source, append(os.Environ(), "CGO_ENABLED=0")
	out, err = build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return binary, source
}

func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("runs only with -record COMMIT")
	}
	r := release(*record)
	require.Equal(t, previous, r, "only the last release in the list can be recorded")
	require.True(t, canMount(), "recording needs root and /dev/fuse")
	binary, source := r.build(t)
	t.Run("surface", func(t *testing.T) { recordSurface(t, r, binary, source) })
	t.Run("data", func(t *testing.T) { recordData(t, r, binary) })
	t.Run("offsite", func(t *testing.T) { recordOffsite(t, r, binary) })
}

// TestReleasedBinary runs the release itself next to today's version.
func TestReleasedBinary(t *testing.T) {
	if os.Getenv("TEST_CAIRN_ALL") != "1" {
		t.Skip("builds every release; runs with TEST_CAIRN_ALL=1 (make test-all)")
	}
	eachRelease(t, func(t *testing.T, r release) {
		binary, _ := r.build(t)
		t.Run("upgrade of server processes", func(t *testing.T) { upgradeProcesses(t, r, binary) })
		if r != previous {
			return
		}
		t.Run("old CLI against new server", func(t *testing.T) {
			want := readSurface(t, r)
			s := newSession(t, binary, today, want)
			s.run(readSteps(t, r))
			require.Empty(t, want.only(sessionKinds()...).missingFrom(s.seen))
		})
		t.Run("rolling upgrade", func(t *testing.T) { rollingUpgrade(t, binary) })
		t.Run("jobs in a rolling upgrade", func(t *testing.T) { rollingJobs(t, binary) })
	})
}
