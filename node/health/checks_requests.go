package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/served"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// The conditions that count what clients got.
const (
	readsFailing  = "reads-failing"
	writesFailing = "writes-failing"
)

var resourceNouns = map[store.Kind]string{store.KindObject: "bucket", store.KindBlock: "volume", store.KindFile: "filesystem"}

var failureWords = map[store.ErrKind]string{
	store.KindUnavailable: "nodes or disks were unavailable",
	store.KindTimeout:     "the cluster did not respond in time",
	store.KindCorrupt:     "data is damaged",
	store.KindNoSpace:     "there was no space",
	store.KindInternal:    "there was an internal error",
}

func okRequests(*view) string {
	return fmt.Sprintf("no client's request has failed or hung in the last %s", served.Memory)
}

func findRequests(v *view) (out []Condition) {
	for _, n := range v.Nodes {
		report := v.ReportOf(n.Id)
		for _, write := range []bool{false, true} {
			requests := slices.DeleteFunc(slices.Clone(report.GetRequests()), func(r *pb.RequestReport) bool { return r.Write != write })
			if len(requests) > 0 {
				out = append(out, v.failingRequests(n.Name, write, requests))
			}
		}
		if report.GetBypassed() {
			out = append(out, Condition{
				Name: "node-bypassed", Severity: Warning, Affected: []string{n.Name},
				What: fmt.Sprintf("node %s cannot serve, and tells load balancers so", n.Name),
				Next: fmt.Sprintf("send clients to the other nodes; the log of %s says why", n.Name),
			})
		}
	}
	return out
}

// failingRequests sums up the reads or the writes of a node that fail or hang. They stop the service
// if none has succeeded for a while.
func (v *view) failingRequests(node string, write bool, requests []*pb.RequestReport) Condition {
	c := Condition{
		Name: readsFailing, Severity: Warning, What: "reads fail or hang on " + node,
		Next: fmt.Sprintf("look at the other conditions first; if they do not explain it, see `cairn trace` and the log of %s", node),
	}
	if write {
		c.Name, c.What = writesFailing, "writes fail or hang on "+node
	}
	var failed, hung uint64
	var longest int64
	var resources, causes []string
	for _, r := range requests {
		failed += r.Failed
		hung += r.Hung
		longest = max(longest, r.ForMs)
		if r.Name != "" {
			resources = append(resources, resourceNouns[store.Kind(r.Kind)]+" "+r.Name)
		}
		if r.Failed > 0 {
			causes = append(causes, failureWords[store.ErrKind(r.Cause)])
		}
		if r.UnbrokenMs >= served.HungAfter.Milliseconds() {
			c.Severity, c.Stops = Critical, true
		}
	}
	slices.Sort(resources)
	slices.Sort(causes)
	var counts []string
	if failed > 0 {
		counts = append(counts, fmt.Sprintf("%d failed because %s", failed, strings.Join(slices.Compact(causes), " or ")))
	}
	if hung > 0 {
		counts = append(counts, fmt.Sprintf("%d %s", hung, byCount(int(hung), "is waiting", "are waiting")))
	}
	c.detail = strings.Join(counts, ", and ")
	if len(resources) > 0 {
		c.detail += ", for " + list(resources)
	}
	c.Affected = append([]string{node}, resources...)
	c.Since = timeOf(v.Now.Add(-time.Duration(longest) * time.Millisecond))
	return c
}

// AnotherNodeServes reports whether the cluster takes reads and writes, and some node other than
// the one that was asked is ready and has no failing requests.
func (s *Status) AnotherNodeServes() bool {
	f := s.outlook.f
	serves := func(n *pb.NodeRow) bool {
		r := f.ReportOf(n.Id)
		drained := slices.Contains(f.Plan.GetNodes(), n.Id)
		hasS3 := slices.ContainsFunc(r.GetListeners(), func(l *pb.ListenerReport) bool { return l.Name == "s3" })
		return n.Id != uint32(f.Asked) && hasS3 && !drained && !r.Bypassed && len(r.Requests) == 0
	}
	return s.Serving(true) == nil && slices.ContainsFunc(f.Nodes, serves)
}
