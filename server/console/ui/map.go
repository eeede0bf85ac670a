package ui

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/cairn-storage/cairn/client"
)

// detailedNodes is the size of cluster up to which the map shows names and disks.
const detailedNodes = 60

// Map draws zones, nodes and disks. The name of a disk is "disk:NUMBER".
type Map struct {
	Zones []client.Zone
	// URL returns where a click on a part leads, or "". kind is "zone", "node" or "disk".
	URL func(kind, name string) string
	// Marked names the parts that are assumed dead. If it is not nil, the links are switches.
	Marked []string
}

// Render implements templ.Component.
func (m Map) Render(ctx context.Context, w io.Writer) error {
	nodes := 0
	for _, z := range m.Zones {
		nodes += len(z.Nodes)
	}
	return clusterMap(m, nodes <= detailedNodes).Render(ctx, w)
}

// DiskName returns the name by which a map and the admin API know a disk.
func DiskName(d client.Disk) string { return fmt.Sprint("disk:", d.ID) }

func (m Map) marked(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(m.Marked, name) })
}

// ToneOf returns the tone of the state of a zone, node, disk, replica or resource.
func ToneOf(state string) Tone {
	switch state {
	case "up", "healthy", "leader", "available", "in-use", "completed", "enabled", "Enabled", "Active", "OK", "finalized":
		return Good
	case "down", "failed", "unavailable", "critical", "error", "silent", "missing", "halted", "hung", "stalled", "blocked", "ALARM":
		return Bad
	case "degraded", "suspect", "slow", "full", "warning", "draining", "out", "unknown", "muted", "forming", "upgrading", "PendingDeletion":
		return Warning
	}
	return ""
}

// DiskState returns what matters most about a disk.
func DiskState(d client.Disk) string {
	if d.State != "in" {
		return d.State
	}
	return d.Health
}

// UsageKnown reports whether a disk has reported its used and free space.
func UsageKnown(d client.Disk) bool { return d.Health != "unknown" && d.Used+d.Free > 0 }

// zoneState does not wait for the cluster to declare nodes down.
func zoneState(z client.Zone) string {
	if z.State == "up" && slices.ContainsFunc(z.Nodes, func(n client.Node) bool { return !n.Reachable }) {
		return "suspect"
	}
	return z.State
}

// NodeState returns a node's state or, if it is up, whether a disk of it is in trouble.
func NodeState(n client.Node) string {
	if n.State == "up" && !n.Reachable {
		return "suspect"
	}
	if n.State == "up" && slices.ContainsFunc(n.Disks, func(d client.Disk) bool { return d.State == "in" && d.Health != "healthy" }) {
		return "degraded"
	}
	return n.State
}
