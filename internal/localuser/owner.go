package localuser

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The messages of sock_diag(7): inet_diag_sockid, inet_diag_req_v2 and inet_diag_msg.
type (
	socketID struct {
		SourcePort, DestinationPort [2]byte // big-endian
		Source, Destination         [16]byte
		Interface                   uint32
		Cookie                      uint64
	}
	diagRequest struct {
		Family, Protocol, Extensions, _ uint8
		States                          uint32
		ID                              socketID
	}
	diagReply struct {
		Family, State, Timer, Retransmits          uint8
		ID                                         socketID
		Expires, ReadQueue, WriteQueue, UID, Inode uint32
	}
)

const anyCookie = ^uint64(0)

// connected are the states of a socket whose peer has not closed the connection. The kernel ignores the
// states in a request for one socket, and returns a listener on the port if it finds no connection.
var connected = []uint8{unix.BPF_TCP_ESTABLISHED, unix.BPF_TCP_FIN_WAIT1, unix.BPF_TCP_FIN_WAIT2}

// peerOwner returns the user who created the socket at the other end of an accepted connection.
func peerOwner(conn net.Conn) (uint32, error) {
	local, remote, err := endpoints(conn)
	if err != nil {
		return 0, err
	}
	peer, err := findSocket(remote, local)
	if err != nil {
		return 0, fmt.Errorf("find its socket: %w", err)
	}
	// A socket that its program has closed has no inode, and is reported as root's.
	if peer.Inode == 0 || !slices.Contains(connected, peer.State) {
		return 0, errors.New("its socket is closed")
	}
	if unmapped, ok := unmappedUser(); ok && peer.UID == unmapped {
		return 0, errors.New("its user has no ID in this user namespace")
	}
	// After a reset, the socket that was found may be of a later connection from the same port.
	return peer.UID, checkConnected(conn)
}

func findSocket(source, destination netip.AddrPort) (*diagReply, error) {
	request := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Cookie: anyCookie}}
	if source.Addr().Is4() {
		request.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(request.ID.SourcePort[:], source.Port())
	binary.BigEndian.PutUint16(request.ID.DestinationPort[:], destination.Port())
	copy(request.ID.Source[:], source.Addr().AsSlice())
	copy(request.ID.Destination[:], destination.Addr().AsSlice())
	data, err := binary.Append(nil, binary.NativeEndian, &request)
	if err != nil {
		return nil, err
	}
	kernel, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil, err
	}
	defer kernel.Close()
	replies, err := kernel.Execute(netlink.Message{Header: netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request}, Data: data})
	if err != nil {
		return nil, err
	}
	if len(replies) != 1 {
		return nil, fmt.Errorf("the kernel sent %d replies", len(replies))
	}
	var reply diagReply
	_, err = binary.Decode(replies[0].Data, binary.NativeEndian, &reply)
	return &reply, err
}

// checkConnected fails if a connection has been reset.
func checkConnected(conn net.Conn) error {
	switch c := conn.(type) {
	case interface{ NetConn() net.Conn }:
		return checkConnected(c.NetConn())
	case syscall.Conn:
		raw, err := c.SyscallConn()
		if err != nil {
			return err
		}
		closed := raw.Control(func(fd uintptr) { _, err = unix.Getpeername(int(fd)) })
		return errors.Join(closed, err)
	}
	return fmt.Errorf("%T is not a socket", conn)
}

// unmappedUser returns the ID that the kernel reports for all users outside this process's user
// namespace. There is none if the namespace maps every user, as the initial one does.
var unmappedUser = sync.OnceValues(func() (uint32, bool) {
	mapping, err := os.ReadFile("/proc/self/uid_map")
	if err != nil || bytes.HasSuffix(mapping, []byte(" 4294967295\n")) {
		return 0, false
	}
	text, _ := os.ReadFile("/proc/sys/kernel/overflowuid")
	id, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 32)
	if err != nil {
		return 65534, true // the kernel's default
	}
	return uint32(id), true
})
