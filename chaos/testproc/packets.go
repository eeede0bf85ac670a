package testproc

import (
	"fmt"
	"strings"
)

// DropLargePackets silently drops the IP packets of more than limit bytes between the node and some
// others, in both directions. Clients are not affected. The cluster needs Options.Network, and for a
// limit of 1500 or more, Options.JumboFrames.
func (n *Node) DropLargePackets(limit int, others []*Node) error {
	if n.netns == "" {
		return fmt.Errorf("node %s has no network of its own to filter", n.Name)
	}
	var hosts []string
	for _, other := range others {
		hosts = append(hosts, other.host)
	}
	const rules = `table ip %[1]s { chain forward {
	type filter hook forward priority 0;
	ip saddr %[2]s ip daddr { %[3]s } meta length > %[4]d drop;
	ip daddr %[2]s ip saddr { %[3]s } meta length > %[4]d drop;
}; }`
	return command("nft", fmt.Sprintf(rules, n.filterTable(), n.host, strings.Join(hosts, ", "), limit))
}

// PassLargePackets ends [Node.DropLargePackets].
func (n *Node) PassLargePackets() error {
	return command("nft", "delete", "table", "ip", n.filterTable())
}

func (n *Node) filterTable() string { return "large_" + n.Name }
