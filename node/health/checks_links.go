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
		What: between + " is down", detail: "it counts as down",
		Next: "check the cables, routes and firewalls between the two hosts, in both directions",
	}
	if l.SmallPass {
		c.Name, c.What = linkLosing, between+" loses large packets"
		c.Next = "give both hosts, and every switch and tunnel between them, the same MTU; test it with `ping -M do -s SIZE`"
	}
	if l.Via != 0 {
		c.detail = "their calls go through " + v.nodeName(l.Via)
	}
	return c
}
