package testproc

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

func (n *Node) address(port int) string { return fmt.Sprintf("%s:%d", n.host, port) }

// link is the place of a process in the network.
type link struct {
	host  string
	netns string // the file of its network namespace; empty: it has ours
}

// enter returns the command line that runs a program in the link's namespace.
func (l link) enter(bin string, args []string) (string, []string) {
	if l.netns == "" {
		return bin, args
	}
	return "nsenter", append([]string{"--net=" + l.netns, bin}, args...)
}

// dial connects to an IP address from the link's namespace.
func (l link) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	if l.netns == "" {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	namespace, err := os.Open(l.netns)
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	var dialing sync.WaitGroup
	dialing.Go(func() {
		runtime.LockOSThread() // and never unlock, so that the thread ends with the goroutine
		err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET)
		if err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
		}
	})
	dialing.Wait()
	return conn, err
}

const tuneTCP = `
nsenter --net="$0" sh -ec "ip route change default via $1.1 congctl cubic; echo 0 >/proc/sys/net/ipv4/tcp_slow_start_after_idle"`

const jumboFrames = `
ip link set "to-$2" mtu 9000
nsenter --net="$0" ip link set eth0 mtu 9000`

// plugIn returns the link of the node or mount at dir. With Options.Network that is a network
// namespace with a subnet, whose router is our namespace; it is made at the first call.
func (c *Cluster) plugIn(dir string) (link, error) {
	script := `echo 1 >/proc/sys/net/ipv4/ip_forward
unshare --net="$0" ip link set lo up
ip link add "to-$2" type veth peer name eth0 netns "$0"
ip address add "$1.1/24" dev "to-$2"
ip link set "to-$2" up
nsenter --net="$0" sh -ec "ip address add $1.2/24 dev eth0; ip link set eth0 up; ip route add default via $1.1"`
	if !c.opts.Network {
		return link{host: "127.0.0.1"}, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if l, ok := c.links[dir]; ok {
		return l, nil
	}
	number := strconv.Itoa(len(c.links))
	subnet := "10.0." + number
	l := link{host: subnet + ".2", netns: dir + ".net"}
	if err := os.WriteFile(l.netns, nil, 0o600); err != nil {
		return l, err
	}
	c.links[dir] = l
	if c.opts.JumboFrames {
		script += jumboFrames
	}
	if c.opts.TunedTCP {
		script += tuneTCP
	}
	return l, command("sh", "-ec", script, l.netns, subnet, number)
}

// Cut silently drops all packets from and to the mount. The cluster needs Options.Network.
func (m *Mount) Cut() error { return m.blackhole("add") }

// Mend ends a cut.
func (m *Mount) Mend() error { return m.blackhole("del") }

func (m *Mount) blackhole(verb string) error {
	if m.netns == "" {
		return fmt.Errorf("mount %s has no network of its own to cut", m.Dir)
	}
	return command("sh", "-ec", `ip rule "$0" from "$1" blackhole; ip rule "$0" to "$1" blackhole`, verb, m.host)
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
