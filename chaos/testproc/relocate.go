package testproc

import (
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Forget deletes a node that is stopped, so that [Cluster.Add] can reuse its name.
func (c *Cluster) Forget(n *Node) error {
	if n.Running() {
		return n.failed("forget", errors.New("it is running"))
	}
	c.nodes = slices.DeleteFunc(slices.Clone(c.nodes), func(other *Node) bool { return other == n })
	return n.RemoveData()
}

// Move gives a node that is stopped another address for cluster traffic, and one peer to look for.
func (n *Node) Move(peer *Node) error {
	ports, err := freePorts(1)
	if err != nil {
		return err
	}
	config, err := os.ReadFile(n.config)
	if err != nil {
		return err
	}
	old := n.listen
	host, _, _ := net.SplitHostPort(old)
	n.listen = net.JoinHostPort(host, strconv.Itoa(ports[0]))
	text := strings.Replace(string(config), "listen: "+old, "listen: "+n.listen, 1)
	return os.WriteFile(n.config, []byte(text+"peers: ["+strconv.Quote(peer.listen)+"]\n"), 0o600)
}
