package layers

import (
	"compress/gzip"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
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

// On another system the compiler prints one error, which says what to do.
func TestOtherSystemsGetOneSentence(t *testing.T) {
	for _, system := range []string{"darwin", "windows", "freebsd"} {
		target := build.Default
		target.GOOS = system
		p, err := target.ImportDir("../../cmd/cairn", 0)
		require.NoError(t, err)
		require.Empty(t, p.Imports, "their errors would come first")
		require.Len(t, p.GoFiles, 1)

		files := token.NewFileSet()
		file, err := parser.ParseFile(files, filepath.Join(p.Dir, p.GoFiles[0]), nil, 0)
		require.NoError(t, err)
		var errs []error
		checker := types.Config{Error: func(err error) { errs = append(errs, err) }}
		_, err = checker.Check("main", files, []*ast.File{file}, nil)
		require.ErrorContains(t, err, "Cairn runs only on Linux: build it there, or set GOOS=linux.")
		require.Len(t, errs, 1)
	}
}

func TestMakeStopsOnOtherSystems(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "uname"), []byte("#!/bin/sh\necho Darwin\n"), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	out, err := exec.Command("make", "-n", "--no-print-directory", "-C", "../..", "build").CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, `^Makefile:\d+: \*\*\* Cairn runs only on Linux: .*\n$`, string(out))
}
