package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// repository is the source tree. The tests walk it instead of asking git, so they also work in a
// source archive.
var repository = os.DirFS("../..")

// walk calls visit with the path and the contents of every source file that match accepts.
func walk(t *testing.T, tree fs.FS, match func(name string) bool, visit func(name, text string)) {
	t.Helper()
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (name == "bin" || name == "mnt" || name != ".ci" && d.Name()[0] == '.'):
			return fs.SkipDir // build output, mount points and data directories
		case !d.Type().IsRegular() || !match(name):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		visit(name, string(text))
		return err
	}))
}

// page is a parsed Markdown file.
type page struct {
	text    string
	links   []link
	anchors map[string]bool
	blocks  []block
}

// link is the target of a Markdown link, as written.
type link struct {
	line   int
	target string
}

// block is a fenced code block.
type block struct {
	line     int
	language string
	lines    []string
}

// readPages parses all Markdown files and returns them by path.
func readPages(t *testing.T, tree fs.FS) map[string]*page {
	t.Helper()
	pages := map[string]*page{}
	walk(t, tree, func(name string) bool { return path.Ext(name) == ".md" }, func(name, text string) {
		pages[name] = parsePage(text)
	})
	require.NotEmpty(t, pages)
	return pages
}

var (
	fence         = regexp.MustCompile("^\\s*(```+|~~~+)\\s*(\\S*)")
	heading       = regexp.MustCompile(`^#{1,6}\s+(.*?)\s*$`)
	codeSpan      = regexp.MustCompile("``.*?``|`[^`]*`")
	inlineLink    = regexp.MustCompile(`\]\(([^)\s]+)[^)]*\)`)
	referenceLink = regexp.MustCompile(`^\s*\[[^\]]+\]:\s+(\S+)`)
	htmlAnchor    = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)
	notInAnchor   = regexp.MustCompile(`[^\pL\pN_ -]`)
)

func parsePage(text string) *page {
	p := &page{text: text, anchors: map[string]bool{}}
	open := "" // the fence of the current code block
	for i, line := range strings.Split(text, "\n") {
		m := fence.FindStringSubmatch(line)
		switch {
		case open == "" && m != nil:
			open = m[1]
			p.blocks = append(p.blocks, block{line: i + 1, language: m[2]})
		case open == "":
			p.parseProse(i+1, line)
		case m != nil && strings.HasPrefix(m[1], open) && m[2] == "":
			open = ""
		default:
			b := &p.blocks[len(p.blocks)-1]
			b.lines = append(b.lines, line)
		}
	}
	return p
}

func (p *page) parseProse(number int, line string) {
	if m := heading.FindStringSubmatch(line); m != nil {
		p.addHeading(m[1])
	}
	line = codeSpan.ReplaceAllString(line, "")
	for _, m := range htmlAnchor.FindAllStringSubmatch(line, -1) {
		p.anchors[m[1]] = true
	}
	for _, re := range []*regexp.Regexp{inlineLink, referenceLink} {
		for _, m := range re.FindAllStringSubmatch(line, -1) {
			p.links = append(p.links, link{number, m[1]})
		}
	}
}

// addHeading records the anchor that GitHub derives from a heading. Repeated headings are numbered.
func (p *page) addHeading(title string) {
	title = strings.ToLower(inlineLink.ReplaceAllString(title, ""))
	base := strings.ReplaceAll(notInAnchor.ReplaceAllString(title, ""), " ", "-")
	anchor := base
	for n := 1; p.anchors[anchor]; n++ {
		anchor = fmt.Sprint(base, "-", n)
	}
	p.anchors[anchor] = true
}
