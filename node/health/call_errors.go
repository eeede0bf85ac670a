package health

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// wrappers matches the "operation: kind [reason]: " of errors that only pass a failure on.
const wrappers = `(?:\b[^:;,]+: (?:unavailable|timed out)(?: \[[\w-]+\])?: )*`

// Reports carry errors as text, in which nodes have numbers.
var (
	preamble   = regexp.MustCompile(`^` + wrappers)
	failedCall = regexp.MustCompile(wrappers + `\bcall node (\d+): (.*)`) // it got no response
	nodeNumber = regexp.MustCompile(`\bnode (\d+)\b`)
	tlsFailure = regexp.MustCompile(`\b(?:tls|x509): [^"]*`)
)

// callCauses are the reasons for a failed call that an operator can act on.
var callCauses = []struct{ text, words string }{
	{"connection refused", "connection refused"},
	{"no route to host", "no route to its host"},
	{"network is unreachable", "its network is unreachable"},
	{"no such host", "its host name is not found"},
	{"large packets do not pass", "large packets do not pass"},
	{"is not served there", "it is starting"},
	{"removed from the cluster", "it was removed from the cluster"},
}

// PlainError rewrites the text of an error for people. Nodes get their names, and a call that got no
// response becomes one phrase, such as "node c1 does not respond (connection refused)".
func PlainError(text string, nodes []*pb.NodeRow) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") { // one for each of joined errors
		line = plainLine(line, nodes)
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

func plainLine(text string, nodes []*pb.NodeRow) string {
	if m := failedCall.FindStringSubmatch(text); m != nil {
		text = strings.TrimSuffix(text, m[0]) + "node " + m[1] + " does not respond" + callCause(m[2])
	}
	text = preamble.ReplaceAllString(text, "")
	return nodeNumber.ReplaceAllStringFunc(text, func(words string) string {
		if n := numbered(nodes, strings.TrimPrefix(words, "node ")); n != nil {
			return "node " + n.Name
		}
		return words
	})
}

func callCause(detail string) string {
	if failure := tlsFailure.FindString(detail); failure != "" {
		return " (" + failure + ")"
	}
	for _, c := range callCauses {
		if strings.Contains(detail, c.text) {
			return " (" + c.words + ")"
		}
	}
	return ""
}

// numbered returns the node with a number, or nil.
func numbered(nodes []*pb.NodeRow, number string) *pb.NodeRow {
	for _, n := range nodes {
		if strconv.Itoa(int(n.Id)) == number {
			return n
		}
	}
	return nil
}

func (f *Facts) plainError(text string) string {
	if text == "" {
		return ""
	}
	return PlainError(text, slices.Concat(f.Nodes, f.Removed))
}

// whyUnreachable ends a sentence that says that a node sent no report.
func (f *Facts) whyUnreachable(node uint32) string {
	r := f.Reports[placement.NodeID(node)]
	if r == nil {
		return ""
	}
	if m := failedCall.FindStringSubmatch(r.Err.Error()); m != nil {
		return callCause(m[2])
	}
	return ": " + f.plainError(r.Err.Error())
}

// repairAwaitsAbsentNode reports whether the first backfill that is held up, which the condition
// "repairing" quotes, failed to call a node that sent no report either.
func (f *Facts) repairAwaitsAbsentNode() bool {
	for _, n := range f.Nodes {
		for _, fill := range f.ReportOf(n.Id).GetFills() {
			if fill.Waits == "" {
				continue
			}
			m := failedCall.FindStringSubmatch(fill.Waits)
			return m != nil && f.ReportOf(numbered(f.Nodes, m[1]).GetId()) == nil
		}
	}
	return false
}
