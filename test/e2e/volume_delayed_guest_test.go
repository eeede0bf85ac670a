package e2e

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// guestDelays partitions the connection that carries a write, until the kernel has resent the write
// through the other one and a newer write has replaced it. Any command that fails ends the guest.
const guestDelays = `
set -e
trap 'dmesg | tail; cat /proc/net/tcp' EXIT
ip=/usr/sbin/ip
echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
$ip addr add 192.168.77.15/24 dev eth0; $ip link set eth0 up; $ip route add default via 192.168.77.2
nbd-client -C 2 -name disk %s %s /dev/nbd0 </dev/null
write() { echo $1 | dd of=/dev/nbd0 bs=4096 conv=sync,fsync oflag=direct 2>/dev/null; }
stored() { dd if=/dev/nbd0 bs=4096 count=1 iflag=direct 2>/dev/null | head -n 1; }
# The port of a connection with 4 KiB that the node has not acknowledged.
delayed() { awk '$5 ~ /^00001/ { print "0x" substr($2, 10) }' /proc/net/tcp; }
write first

$ip rule add pref 20 ipproto 6 blackhole
write old &
until [ -n "$(delayed)" ]; do sleep 0.1; done
$ip rule add pref 10 ipproto 6 sport $(($(delayed))) blackhole
$ip rule del pref 20
wait $!
dmesg | grep 'timed out, retrying'
write new
test "$(stored)" = new
test -n "$(delayed)"
echo write resent

$ip rule del pref 10
while [ -n "$(delayed)" ]; do sleep 1; done
sleep 5
echo "the volume holds $(stored)"
poweroff -f
`

// A write that the network delays does not run after the kernel's NBD client has resent it.
func TestVolumeGuestDelayedWrite(t *testing.T) {
	if !*long {
		t.Skip("a guest whose processor is emulated takes long: -long")
	}
	if os.Geteuid() != 0 {
		t.Skip("a tap device needs root")
	}
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	createVolume(t, c, volumeName)
	// QEMU's user network would acknowledge the node's probes on behalf of the guest.
	tap := fmt.Sprint("guest", os.Getpid())
	program(t, "ip", "tuntap", "add", tap, "mode", "tap")
	defer program(t, "ip", "link", "delete", tap)
	program(t, "ip", "address", "add", "192.168.77.2/24", "dev", tap)
	program(t, "ip", "link", "set", tap, "up")
	require.NoError(t, os.WriteFile("/proc/sys/net/ipv4/conf/"+tap+"/route_localnet", []byte("1"), 0))

	host, port, err := net.SplitHostPort(c.Node("a1").NBD)
	require.NoError(t, err)
	g := startGuest(t, fmt.Sprintf(guestDelays, host, port), []string{"nbd-client", "ip"}, []string{"virtio_pci", "virtio_net", "nbd"},
		"-nic", "tap,model=virtio-net-pci,script=no,downscript=no,ifname="+tap)
	g.wait("write resent")
	g.wait("the volume holds new")
	t.Log(strings.Join(g.seen, "\n"))
}
