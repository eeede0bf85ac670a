package main

import (
	"context"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const delayDevice = "delay0"

// delayZones routes each packet between two zones through a TUN device that holds it for d.
// Unlike netem, that works on every kernel. The cluster needs testproc.Options.Network.
func delayZones(ctx context.Context, s *system, d time.Duration) error {
	tun, err := openTUN()
	if err != nil {
		return err
	}
	s.onStop(func() { tun.Close() })
	go holdPackets(tun, d)
	script := `echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter
ip link set $0 txqueuelen 10000 up
ip route add default dev $0 table 7
for priority in 10 20; do while ip rule del priority $priority; do :; done; done # those of an earlier cluster
ip rule add iif $0 lookup main priority 10`
	for _, from := range s.cluster.Nodes() {
		for _, to := range s.cluster.Nodes() {
			if from.Zone != to.Zone {
				script += "\nip rule add from " + host(from.Addr()) + " to " + host(to.Addr()) + " lookup 7 priority 20"
			}
		}
	}
	return command(ctx, "sh", "-ec", script, delayDevice)
}

func host(address string) string {
	h, _, _ := net.SplitHostPort(address)
	return h
}

// openTUN creates the device. With offloads, a packet has up to 64 KiB and a header that says how to split it.
func openTUN() (*os.File, error) {
	request, err := unix.NewIfreq(delayDevice)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, os.NewSyscallError("open /dev/net/tun", err)
	}
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	if err == nil {
		err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4)
	}
	if err != nil {
		unix.Close(fd)
		return nil, os.NewSyscallError("configure "+delayDevice, err)
	}
	return os.NewFile(uintptr(fd), delayDevice), nil
}

// holdPackets writes each packet back after d, until the device is closed.
func holdPackets(tun *os.File, d time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	queue := make(chan packet, 10_000)
	defer close(queue)
	go func() {
		for p := range queue {
			for time.Until(p.due) > 0 { // the runtime's timers round up to a millisecond
				left := unix.NsecToTimespec(int64(time.Until(p.due)))
				_ = unix.Nanosleep(&left, nil)
			}
			_, _ = tun.Write(p.data) // TCP repeats what is lost
		}
	}()
	for buffer := make([]byte, 128<<10); ; {
		n, err := tun.Read(buffer)
		if err != nil {
			return
		}
		queue <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(d)}
	}
}
