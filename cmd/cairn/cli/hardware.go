package cli

import (
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/client"
)

var zoneListing = listing[client.Zone]{
	fetch: func(q query) ([]client.Zone, error) { return q.api.ListZones(q.ctx) },
	names: func(z *client.Zone) []string { return []string{z.Name} },
	heads: "ZONE\tSTATE\tNODES",
	row: func(z *client.Zone) string {
		nodes := namesOf(z.Nodes, func(n client.Node) string { return n.Name })
		return fmt.Sprintf("%s\t%s\t%s", z.Name, z.State, strings.Join(nodes, " "))
	},
}

var nodeListing = listing[client.Node]{
	fetch: func(q query) (nodes []client.Node, err error) {
		zones, err := q.api.ListZones(q.ctx)
		for _, z := range zones {
			nodes = append(nodes, z.Nodes...)
		}
		return nodes, err
	},
	names: func(n *client.Node) []string { return []string{n.Name} },
	heads: "NODE\tZONE\tSTATE\tDISKS\tVERSION\tADDRESS",
	row: func(n *client.Node) string {
		return fmt.Sprintf("%s\t%s\t%s\t%d\t%s\t%s", n.Name, n.Zone, n.State, len(n.Disks), n.Build, n.Addr)
	},
}

// nodeDisk is a disk with the name of its node.
type nodeDisk struct {
	Node string `json:"node"`
	client.Disk
	reachable bool // its node has responded
}

var diskListing = listing[nodeDisk]{
	fetch: func(q query) ([]nodeDisk, error) {
		nodes, err := nodeListing.fetch(q)
		disks := []nodeDisk{}
		for _, n := range nodes {
			for _, d := range n.Disks {
				disks = append(disks, nodeDisk{n.Name, d, n.Reachable})
			}
		}
		return disks, err
	},
	names: func(d *nodeDisk) []string { return []string{fmt.Sprint(d.ID)} },
	heads: "DISK\tNODE\tSTATE\tHEALTH\tCLASS\tUSED\tSIZE\tPATH",
	row: func(d *nodeDisk) string {
		used := "?"
		if d.reachable && d.Used+d.Free > 0 {
			used = size(d.Used)
		}
		return fmt.Sprintf("%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s", d.ID, d.Node, d.State, diskHealth(d.Disk, d.reachable), d.Class, used, size(d.Bytes), orDash(plain(d.Path)))
	},
	details: diskDetails,
}

func diskDetails(d *nodeDisk) [][2]string {
	fill, latency := "?", "?"
	if d.reachable && d.Fill != nil {
		fill = percent(*d.Fill)
	}
	if d.Latency > 0 {
		latency = fmt.Sprintf("%.3f ms", 1000*d.Latency)
	}
	lines := [][2]string{{"device", orDash(plain(d.Device))}, {"serial", orDash(plain(d.Serial))}, {"fill", fill}, {"latency", latency}}
	if d.Reason != "" {
		lines = append(lines, [2]string{"reason", plain(d.Reason)})
	}
	if d.Released {
		lines = append(lines, [2]string{"released", "yes: it can be unmounted"})
	}
	return lines
}
