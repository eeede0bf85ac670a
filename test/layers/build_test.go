package layers

import (
	"compress/gzip"
	"io"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The compiler ignores the functions of a profile that it cannot find, so a package that moves
// silently loses its optimization.
func TestProfileNamesExistingPackages(t *testing.T) {
	f, err := os.Open("../../cmd/cairn/default.pgo")
	require.NoError(t, err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	require.NoError(t, err)
	profile, err := io.ReadAll(unzipped)
	require.NoError(t, err)
	functions := regexp.MustCompile(regexp.QuoteMeta(module)+`([a-z0-9/]+)\.\(\*`).FindAllSubmatch(profile, -1)
	require.NotEmpty(t, functions, "the profile is of another module: run `make profile`")
	for _, function := range functions {
		require.DirExists(t, "../../"+string(function[1]), "run `make profile`")
	}
}

// The linker ignores -X for a variable that it cannot find.
func TestMakefileSetsTheVersion(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	require.Contains(t, string(makefile), "-X "+module+"node.Version=")
}
