package layers

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", name))
	require.NoError(t, err)
	return string(text)
}

// mapRow is a line of a folder's map: a path, and after two spaces what it holds.
var mapRow = regexp.MustCompile(`(?m)^//\t([a-z][\w/.]*)  +(.*)$`)

// listed reports whether a package has a row in a map. A nested one may instead be named in a row of
// the same subfolder.
func listed(doc, pkg string) bool {
	subfolder, _, nested := strings.Cut(pkg, "/")
	name := regexp.MustCompile(`\b` + filepath.Base(pkg) + `\b`)
	return slices.ContainsFunc(mapRow.FindAllStringSubmatch(doc, -1), func(row []string) bool {
		return row[1] == pkg || nested && below(row[1], subfolder) && name.MatchString(row[2])
	})
}

func TestEachFolderListsItsPackages(t *testing.T) {
	docs := map[string]string{}
	for _, p := range list(t) {
		folder, inner, ok := strings.Cut(strings.TrimPrefix(p.ImportPath, module), "/")
		if !ok {
			continue
		}
		docs[folder] = readFile(t, folder+"/doc.go")
		if !listed(docs[folder], inner) {
			t.Errorf("%s/doc.go does not list %s: add a row to its map", folder, inner)
		}
	}
	for folder, doc := range docs {
		for _, row := range mapRow.FindAllStringSubmatch(doc, -1) {
			if _, err := os.Stat(filepath.Join("..", "..", folder, row[1])); err != nil {
				t.Errorf("%s/doc.go lists %s, which does not exist", folder, row[1])
			}
		}
	}
}

func TestArchitectureHasTheFloors(t *testing.T) {
	documented := map[string]int{}
	rows := regexp.MustCompile("(?m)^\\| (\\d) \\| `(\\w+)` ")
	for _, row := range rows.FindAllStringSubmatch(readFile(t, "docs/architecture.md"), -1) {
		documented[row[2]], _ = strconv.Atoi(row[1])
	}
	require.Equal(t, floors, documented)
}
