package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/root"
)

// allNodes returns the nodes of all zones.
func (s *Status) allNodes() []Node {
	var out []Node
	for _, z := range s.Zones {
		out = append(out, z.Nodes...)
	}
	return out
}

func okNodes(v *view) string { return counted(len(v.Nodes), "node") + ", all up" }

func findNodes(v *view) (out []Condition) {
	for _, n := range v.allNodes() {
		if v.drainedNode(n) {
			continue
		}
		c := Condition{
			Severity: Warning, Since: n.Since, Affected: []string{n.Name},
			Next: fmt.Sprintf("check the host of %s with `systemctl status cairn`; if the node is permanently lost, `cairn node remove` forgets it, and its shards are rebuilt once there are enough other nodes", n.Name),
		}
		switch n.State {
		case root.Down.String():
			c.Name, c.What = "node-down", fmt.Sprintf("node %s is down%s", n.Name, ago(v.Now, n.Since))
		case root.Suspect.String():
			c.Name, c.What = "node-suspect", fmt.Sprintf("node %s has sent no heartbeat for a few seconds", n.Name)
			c.Next = "wait: within 10 s it is reported as up or down"
		case root.Unknown.String():
			c.Name, c.What = "node-unknown", fmt.Sprintf("no heartbeat from node %s has been reported%s", n.Name, ago(v.Now, n.Since))
		case root.Up.String():
			if n.Reachable {
				continue
			}
			c.Name, c.Severity = "node-unreachable", Info
			c.Since = nil // the node has been up since then
			c.What = fmt.Sprintf("node %s is up but unreachable from %s%s", n.Name, v.From, v.whyUnreachable(n.ID))
			c.Next = fmt.Sprintf("if it has just stopped, its state changes within 10 s; otherwise check the network from %s", v.From)
		}
		out = append(out, c)
	}
	return out
}

func okZones(v *view) string { return counted(len(v.Zones), "zone") + ", none down" }

func findZones(v *view) (out []Condition) {
	for _, z := range v.Zones {
		if z.State != "down" || len(v.Zones) == 1 {
			continue
		}
		c := Condition{
			Name: "zone-down", Severity: Warning, Affected: []string{z.Name},
			What: fmt.Sprintf("zone %s is down", z.Name), detail: "none of its nodes responds",
			Next: "check what the zone's nodes share: power, network, a switch",
		}
		for _, n := range z.Nodes {
			if n.Since != nil && (c.Since == nil || n.Since.After(*c.Since)) {
				c.Since = n.Since // the last one to go
			}
		}
		out = append(out, c)
	}
	return out
}

func okVersions(v *view) string {
	for _, n := range v.allNodes() {
		return "all nodes run " + n.Build
	}
	return "no nodes yet"
}

func findVersions(v *view) []Condition {
	by := map[string][]string{}
	for _, n := range v.allNodes() {
		by[n.Build] = append(by[n.Build], n.Name)
	}
	if len(by) < 2 {
		return nil
	}
	c := Condition{
		Name: "versions-differ", Severity: Warning, Later: true, What: "the nodes run different versions:",
		Next: "finish the upgrade, one node at a time; see `cairn upgrade status`",
	}
	for _, build := range sortedKeys(by) {
		c.What += fmt.Sprintf(" %s on %s;", build, list(by[build]))
		c.Affected = append(c.Affected, by[build]...)
	}
	c.What = c.What[:len(c.What)-1]
	return []Condition{c}
}

func sortedKeys[V any](m map[string]V) []string {
	return slices.Sorted(maps.Keys(m))
}
