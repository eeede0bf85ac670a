package docs

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// promisePage holds the compatibility promise. It is the only page that may name commits, and only
// the releases that test/compat has recorded.
const promisePage = "docs/operate/upgrade.md"

// protocolVersions look like dates, but are constants of AWS protocols and file formats.
var protocolVersions = []string{
	"2008-10-17", "2012-10-17", // policies
	"2006-03-01", "2018-08-20", "2016-11-30", // S3, S3 Control, inventory manifests
	"2010-05-08", "2011-06-15", "2014-11-01", // IAM, STS, KMS
	"2016-11-15", "2019-11-02", "2015-02-01", // EC2, EBS, EFS
	"2010-08-01", "2013-11-01", "2010-03-31", // CloudWatch, CloudTrail, SNS
}

const month = `(?:January|February|March|April|May|June|July|August|September|October|November|December)`

var (
	date = regexp.MustCompile(`\b20\d\d[-/](?:0[1-9]|1[0-2])(?:[-/][0-3]\d|\b)|\b20\d\d[01]\d[0-3]\dT|\b` + month + `(?: \d\d?,)? 20\d\d\b`)
	// A short or full commit id stands alone; the hex digits in vol-0a1b2c3 do not.
	commitID = regexp.MustCompile(`(?:^|[^\w-])([0-9a-f]{7}|[0-9a-f]{40})\b|\bcommit \W?([0-9a-f]{8,39})\b`)
)

func datesAndCommits(t *testing.T, tree fs.FS) (problems []string) {
	for name, p := range readPages(t, tree) {
		for i, line := range strings.Split(p.text, "\n") {
			for _, d := range date.FindAllString(line, -1) {
				if !slices.Contains(protocolVersions, d) {
					problems = append(problems, fmt.Sprintf("%s:%d: the date %s", name, i+1, d))
				}
			}
			for _, m := range commitID.FindAllStringSubmatch(line, -1) {
				id := m[1] + m[2]
				_, err := fs.Stat(tree, "test/compat/testdata/"+id)
				if name == promisePage && err == nil {
					continue
				}
				if strings.ContainsAny(id, "abcdef") && strings.ContainsAny(id, "0123456789") {
					problems = append(problems, fmt.Sprintf("%s:%d: the commit id %s", name, i+1, id))
				}
			}
		}
	}
	return problems
}

// The manual describes the present. History belongs in commit messages.
func TestNoDatesOrCommitIDs(t *testing.T) { report(t, datesAndCommits(t, repository)) }

func TestHistoryCheckFindsFaults(t *testing.T) {
	tree := fstest.MapFS{
		"a.md":      {Data: []byte("Since 2031-02-03 (`ab12cd3`), or March 2031.\n2012-10-17 vol-ab12cd3 1048576 defaced 2048-4096\n")},
		promisePage: {Data: []byte("Release d3c8829, of 2031-02, and not ab12cd3.\n")},
		"test/compat/testdata/d3c8829/surface.txt": {},
	}
	require.ElementsMatch(t, []string{
		"a.md:1: the date 2031-02-03", "a.md:1: the date March 2031", "a.md:1: the commit id ab12cd3",
		promisePage + ":1: the date 2031-02", promisePage + ":1: the commit id ab12cd3",
	}, datesAndCommits(t, tree))
}

func TestReadmeIsShort(t *testing.T) {
	text, err := fs.ReadFile(repository, "README.md")
	require.NoError(t, err)
	require.LessOrEqual(t, strings.Count(string(text), "\n"), 100, "lines in README.md")
}
