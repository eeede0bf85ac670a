package layers

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// longEntry is a line of test/long.txt. The name has nothing that is special in a regular expression.
var longEntry = regexp.MustCompile(`^([a-z]+) +([\w/]+) +(Test[\w/=,-]+)$`)

// testSource returns the text of a package's test files.
func testSource(t *testing.T, pkg string) string {
	files, err := filepath.Glob(filepath.Join("..", "..", pkg, "*_test.go"))
	require.NoError(t, err)
	var source strings.Builder
	for _, file := range files {
		source.WriteString(readFile(t, filepath.Join(pkg, filepath.Base(file))))
	}
	return source.String()
}

// hasTest reports whether a package declares a test. Subtests are named at run time, so for each
// of them it is enough that a string literal or a script in testdata has the name.
func hasTest(t *testing.T, pkg, name string) bool {
	source := testSource(t, pkg)
	parts := strings.Split(name, "/")
	for _, subtest := range parts[1:] {
		literal := regexp.MustCompile(`"` + strings.ReplaceAll(subtest, "_", "[_ ]") + `"`)
		scripts, err := filepath.Glob(filepath.Join("..", "..", pkg, "testdata", "*", subtest+".*"))
		require.NoError(t, err)
		if len(scripts) == 0 && !literal.MatchString(source) {
			return false
		}
	}
	return strings.Contains(source, "\nfunc "+parts[0]+"(t *testing.T)")
}

func TestLongTestsExist(t *testing.T) {
	manual := readFile(t, "docs/internals/testing.md")
	var seen []string
	for i, line := range strings.Split(readFile(t, "test/long.txt"), "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		m := longEntry.FindStringSubmatch(line)
		require.NotNil(t, m, "test/long.txt:%d: want an area, a package and a test", i+1)
		area, pkg, name := m[1], m[2], m[3]
		if !strings.Contains(manual, "\n| `"+area+"` |") {
			t.Errorf("test/long.txt:%d: docs/internals/testing.md has no area %s", i+1, area)
		}
		if !hasTest(t, pkg, name) {
			t.Errorf("test/long.txt:%d: %s has no %s; correct or delete the line", i+1, pkg, name)
		}
		// go test -skip uses the first pattern that matches, so a subtest would hide its test.
		entry := pkg + " " + name
		if slices.ContainsFunc(seen, func(other string) bool { return below(entry, other) || below(other, entry) }) {
			t.Errorf("test/long.txt:%d: %s overlaps an earlier line", i+1, name)
		}
		seen = append(seen, entry)
	}
}

func TestStaleLongTestsAreFound(t *testing.T) {
	require.True(t, hasTest(t, "test/e2e", "TestFiles/Git"))
	require.True(t, hasTest(t, "test/e2e", "TestS3Scripts/versioning"))
	require.False(t, hasTest(t, "test/e2e", "TestFiles/Gi"))
	require.False(t, hasTest(t, "test/e2e", "TestFile"))
	require.False(t, hasTest(t, "test/missing", "TestFiles"))
}

func TestSelectPassesOnlyThePatternsOfItsPackage(t *testing.T) {
	list := filepath.Join(t.TempDir(), "list")
	require.NoError(t, os.WriteFile(list, []byte("test/layers TestA\ntest/docs TestB\ntest/layers TestC/d\n"), 0o600))
	for file, want := range map[string]string{list: `^TestA$|^TestC$/^d$`, os.DevNull: `^$`} {
		out, err := exec.Command("../select.sh", "skip", file, "echo", "first").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Equal(t, "first -test.skip="+want+"\n", string(out))
	}
}
