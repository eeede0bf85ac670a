package health

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

// The conditions of links between nodes.
const (
	linkDown   = "link-down"
	linkLosing = "link-loses-large-packets"
)

// needsRelay reports whether a node is the later of the two ends of a faulty link. Promises count on one
// end only, because the loss of the node in between would part them.
func (f *Facts) needsRelay(node uint32) bool {
	for _, n := range f.Nodes {
		for _, l := range f.ReportOf(n.Id).GetLinks() {
			if l.Via != 0 && max(n.Id, l.Peer) == node {
				return true
			}
		}
	}
	return false
}

func okLinks(*view) string { return "no node has to go around a link" }

// findLinks reports each pair of nodes once, whichever of the two has noticed.
func findLinks(v *view) (out []Condition) {
	for _, n := range v.Nodes {
		for _, l := range v.ReportOf(n.Id).GetLinks() {
			ends := []string{n.Name, v.nodeName(l.Peer)}
			slices.Sort(ends)
			known := slices.ContainsFunc(out, func(c Condition) bool { return slices.Equal(c.Affected, ends) })
			if !known && (l.Via != 0 || l.SmallPass) { // otherwise the peer is simply silent
				out = append(out, v.faultyLink(ends, l))
			}
		}
	}
	return out
}

func (v *view) faultyLink(ends []string, l *pb.LinkReport) Condition {
	between := fmt.Sprintf("the link between %s and %s", ends[0], ends[1])
	c := Condition{
		Name: linkDown, Severity: Warning, Affected: ends, Since: timeOf(v.Now.Add(-time.Duration(l.ForMs) * time.Millisecond)),
		What: between + " is down",
		Next: "check the cables, routes and firewalls between the two hosts, in both directions",
	}
	if l.SmallPass {
		c.Name, c.What = linkLosing, between+" loses large packets"
		c.Next = "test it with `ping -M do -s SIZE`; if small packets never get lost, give both hosts and all between them the same MTU, and otherwise check the cables"
	}
	if l.Closed {
		c.detail = "it counts as down"
	}
	if l.Via != 0 {
		c.detail = "their calls go through " + v.nodeName(l.Via)
	}
	return c
}
