package docs

import (
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// index is the page from which all others must be reachable.
const index = "docs/README.md"

// resolve returns the file and the anchor that a link on the page from points to.
// It returns false for a link that leaves the repository.
func resolve(from, target string) (file, anchor string, local bool) {
	u, err := url.Parse(target)
	switch {
	case err != nil:
		return target, "", true
	case u.Scheme != "":
		return "", "", false
	case u.Path == "":
		return from, u.Fragment, true
	}
	return path.Join(path.Dir(from), u.Path), u.Fragment, true
}

// checkTarget returns what is wrong with a reference to a file and an anchor, or "".
func checkTarget(tree fs.FS, pages map[string]*page, file, anchor string) string {
	if _, err := fs.Stat(tree, file); err != nil {
		return file + " does not exist"
	}
	if p := pages[file]; anchor != "" && (p == nil || !p.anchors[anchor]) {
		return file + " has no heading #" + anchor
	}
	return ""
}

func deadLinks(t *testing.T, tree fs.FS) (problems []string) {
	pages := readPages(t, tree)
	for name, p := range pages {
		for _, l := range p.links {
			if file, anchor, local := resolve(name, l.target); local {
				if why := checkTarget(tree, pages, file, anchor); why != "" {
					problems = append(problems, fmt.Sprintf("%s:%d: %s", name, l.line, why))
				}
			}
		}
	}
	return problems
}

// citation matches the path of a page from the repository's root, but not the tail of a URL.
var citation = regexp.MustCompile(`(?:^|[^\w/]|\./|\\n)(docs/[\w./-]+\.md)(?:#([\w-]+))?`)

// deadCitations checks the page paths in help texts, errors, comments, scripts and configuration.
func deadCitations(t *testing.T, tree fs.FS) (problems []string) {
	pages := readPages(t, tree)
	cites := func(name string) bool {
		// The tests here cite missing pages on purpose, and those of test/compat record old releases.
		return !strings.HasPrefix(name, "test/docs/") && !strings.HasPrefix(name, "test/compat/testdata/")
	}
	walk(t, tree, cites, func(name, text string) {
		if !strings.Contains(text, "docs/") {
			return
		}
		for i, line := range strings.Split(text, "\n") {
			for _, m := range citation.FindAllStringSubmatch(line, -1) {
				if why := checkTarget(tree, pages, m[1], m[2]); why != "" {
					problems = append(problems, fmt.Sprintf("%s:%d: %s", name, i+1, why))
				}
			}
		}
	})
	return problems
}

func unreachablePages(t *testing.T, tree fs.FS) (problems []string) {
	pages := readPages(t, tree)
	reached := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if reached[name] || pages[name] == nil || !strings.HasPrefix(name, "docs/") {
			return
		}
		reached[name] = true
		for _, l := range pages[name].links {
			file, _, _ := resolve(name, l.target)
			visit(file)
		}
	}
	visit(index)
	for name := range pages {
		if strings.HasPrefix(name, "docs/") && !reached[name] {
			problems = append(problems, name+": no chain of links leads here from "+index)
		}
	}
	return problems
}

// report fails the test with one line per problem.
func report(t *testing.T, problems []string) {
	t.Helper()
	if len(problems) > 0 {
		slices.Sort(problems)
		t.Error("\n" + strings.Join(problems, "\n"))
	}
}

func TestLinksResolve(t *testing.T)      { report(t, deadLinks(t, repository)) }
func TestCitedPagesExist(t *testing.T)   { report(t, deadCitations(t, repository)) }
func TestPagesAreReachable(t *testing.T) { report(t, unreachablePages(t, repository)) }

func TestLinkChecksFindFaults(t *testing.T) {
	tree := fstest.MapFS{
		index: {Data: []byte("[a](a.md#the---size-flag) [again](a.md#notes-1) [web](https://example.com/x.md)\n" +
			"[gone](gone.md) [renamed](a.md#old) `[code](code.md)`\n```\n[block](block.md)\n```\n[ref]: ref.md\n")},
		"docs/a.md":      {Data: []byte("# The `--size` flag\n## Notes\n## Notes\n```sh\n# old\n```\n[up](../main.go)\n")},
		"docs/orphan.md": {Data: []byte("[self](orphan.md)\n")},
		"main.go":        {Data: []byte("// See docs/a.md#notes, docs/b.md and https://example.com/docs/c.md.\n")},
	}
	require.ElementsMatch(t, []string{
		"docs/README.md:2: docs/gone.md does not exist",
		"docs/README.md:2: docs/a.md has no heading #old",
		"docs/README.md:6: docs/ref.md does not exist",
	}, deadLinks(t, tree))
	require.Equal(t, []string{"main.go:1: docs/b.md does not exist"}, deadCitations(t, tree))
	require.Equal(t, []string{"docs/orphan.md: no chain of links leads here from docs/README.md"}, unreachablePages(t, tree))
}
