package testproc

import (
	"fmt"
	"net"
	"os"
)

func (n *Node) address(port int) string { return fmt.Sprintf("%s:%d", n.host, port) }

// plugIn gives the node a network namespace with a subnet, whose router is our namespace.
func (n *Node) plugIn(number int) error {
	const script = `echo 1 >/proc/sys/net/ipv4/ip_forward
unshare --net="$0" ip link set lo up
ip link add "to-$1" type veth peer name eth0 netns "$0"
ip address add "$2.1/24" dev "to-$1"
ip link set "to-$1" up
nsenter --net="$0" sh -ec "ip address add $2.2/24 dev eth0; ip link set eth0 up; ip route add default via $2.1"`
	subnet := fmt.Sprintf("10.0.%d", number)
	n.host, n.netns = subnet+".2", n.Dir+".net"
	if err := os.WriteFile(n.netns, nil, 0o600); err != nil {
		return err
	}
	return command("sh", "-ec", script, n.netns, n.Name, subnet)
}

// Cut silently drops what the node sends on its connections to another, old and new.
// Those that the other makes to it go on, and so do those of clients. The cluster needs
// Options.Network.
func (n *Node) Cut(to *Node) error { return n.blackhole("add", to) }

// Mend ends a cut.
func (n *Node) Mend(to *Node) error { return n.blackhole("del", to) }

func (n *Node) blackhole(verb string, to *Node) error {
	if n.netns == "" {
		return fmt.Errorf("node %s has no network of its own to cut", n.Name)
	}
	_, port, err := net.SplitHostPort(to.listen)
	if err != nil {
		return err
	}
	return command("ip", "rule", verb, "from", n.host, "to", to.host, "dport", port, "blackhole")
}
