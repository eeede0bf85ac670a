package health

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxStuck bounds the work of one kind that a report lists, and that the status does.
const maxStuck = 4

// awaitedWork are the kinds of work that clients wait for.
var awaitedWork = []string{store.WorkNodeStart, store.WorkVolumeOpen, store.WorkVolumeFlush, store.WorkVolumeJournal}

// plainResource matches the resources that have no name, or one that the admin API hides from a reader who
// is denied it. All others are quoted with the error.
var plainResource = regexp.MustCompile(`^((bucket|filesystem|volume) [\w.-]+|group root|(placement group|group meta|disk|node) \d+( to disk \d+)?)$`)

// StuckWork describes a node's stuck work, given oldest first, for its report.
func StuckWork(all []retry.Stuck) (reports []*pb.StuckWork) {
	byKind := map[string][]*pb.StuckWork{}
	for _, s := range all {
		listed := byKind[s.Kind]
		if len(listed) == maxStuck {
			listed[maxStuck-1].More++
			continue
		}
		r := &pb.StuckWork{
			Kind: s.Kind, Resource: strings.ToValidUTF8(s.Resource, "?"), ForMs: time.Since(s.Since).Milliseconds(),
			Error: strings.ToValidUTF8(fmt.Sprintf("%.500s", s.Err), "?"),
		}
		byKind[s.Kind] = append(listed, r)
		reports = append(reports, r)
	}
	return reports
}

// stuckItem is one piece of work, which several nodes may be trying.
type stuckItem struct {
	*pb.StuckWork // of the node that has tried longest
	nodes         []string
}

// stuckByKind merges the reports. more counts what a single node has left out at most, because
// nodes may leave out the same work.
func (f *Facts) stuckByKind() (items map[string][]stuckItem, more map[string]int) {
	items = map[string][]stuckItem{}
	more = map[string]int{}
	for _, n := range f.Nodes {
		for _, w := range f.ReportOf(n.Id).GetStuck() {
			more[w.Kind] = max(more[w.Kind], int(w.More))
			i := slices.IndexFunc(items[w.Kind], func(item stuckItem) bool { return item.Resource == w.Resource })
			if i < 0 {
				items[w.Kind] = append(items[w.Kind], stuckItem{w, []string{n.Name}})
				continue
			}
			item := &items[w.Kind][i]
			item.nodes = append(item.nodes, n.Name)
			if w.ForMs > item.ForMs {
				item.StuckWork = w
			}
		}
	}
	return items, more
}

func okWork(*view) string { return "no work is stuck" }

func findStuckWork(v *view) (out []Condition) {
	byKind, more := v.stuckByKind()
	for _, kind := range sortedKeys(byKind) {
		items := byKind[kind]
		slices.SortStableFunc(items, func(a, b stuckItem) int { return cmp.Compare(b.ForMs, a.ForMs) })
		shown := items[:min(len(items), maxStuck)]
		for _, item := range shown {
			out = append(out, v.stuckCondition(item))
		}
		rest := more[kind] + len(items) - len(shown)
		if rest > 0 {
			out[len(out)-1].detail += fmt.Sprintf("; at least %d more of this kind are stuck", rest)
		}
	}
	return out
}

func (v *view) stuckCondition(item stuckItem) Condition {
	subject, affected, cause := item.Kind, item.nodes, v.plainError(item.Error)
	switch {
	case item.Resource == "":
	case plainResource.MatchString(item.Resource):
		subject += " of " + item.Resource
		affected = append([]string{item.Resource}, affected...)
	default:
		cause = item.Resource + ": " + cause
	}
	since := timeOf(v.Now.Add(-time.Duration(item.ForMs) * time.Millisecond))
	return Condition{
		Name: "work-stuck", Severity: Warning, Since: since, Affected: affected, Later: !slices.Contains(awaitedWork, item.Kind),
		What: fmt.Sprintf("%s on %s has made no progress%s", subject, list(item.nodes), ago(v.Now, since)),
		// The error is quoted, because it may have the words of another store, and names that the reader is denied.
		detail: strconv.Quote(cause),
		Next:   "remove the cause that the error names, and the work continues by itself; the log of " + item.nodes[0] + " has the earlier errors",
	}
}
