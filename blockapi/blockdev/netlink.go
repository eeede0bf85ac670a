package blockdev

import (
	"encoding/binary"
	"errors"
	"os/exec"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The commands and attributes of linux/nbd-netlink.h.
const (
	nbdConnect     = 1
	nbdDisconnect  = 2
	nbdReconfigure = 3

	attrIndex       = 1
	attrSize        = 2
	attrBlockSize   = 3
	attrTimeout     = 4
	attrServerFlags = 5
	attrSockets     = 7
	attrDeadTimeout = 8
	attrBackend     = 10

	attrSocketItem = 1
	attrSocketFD   = 1
)

var errNoNBD = errors.New("the kernel has no usable NBD driver, which needs Linux 5.14 and the module nbd; use --driver loop")

// nbdCommand sends a command to the kernel's NBD driver, which it loads if necessary, and
// returns the attributes of the reply.
func nbdCommand(command uint8, fill func(*netlink.AttributeEncoder)) (map[uint16][]byte, error) {
	conn, err := netlink.Dial(unix.NETLINK_GENERIC, nil)
	if err != nil {
		return nil, errors.Join(errNoNBD, err)
	}
	defer conn.Close()
	lookUp := func() (map[uint16][]byte, error) {
		return generic(conn, unix.GENL_ID_CTRL, unix.CTRL_CMD_GETFAMILY, 0, func(e *netlink.AttributeEncoder) { e.String(unix.CTRL_ATTR_FAMILY_NAME, "nbd") })
	}
	family, err := lookUp()
	if err != nil && exec.Command("modprobe", "nbd").Run() == nil {
		family, err = lookUp()
	}
	id := family[unix.CTRL_ATTR_FAMILY_ID]
	if err != nil || len(id) != 2 {
		return nil, errNoNBD
	}
	flags := netlink.Acknowledge
	if command == nbdConnect { // the only one with a reply
		flags = 0
	}
	return generic(conn, binary.NativeEndian.Uint16(id), command, flags, fill)
}

// generic executes a request of generic netlink.
func generic(conn *netlink.Conn, family uint16, command uint8, flags netlink.HeaderFlags, fill func(*netlink.AttributeEncoder)) (map[uint16][]byte, error) {
	e := netlink.NewAttributeEncoder()
	fill(e)
	body, err := e.Encode()
	if err != nil {
		return nil, err
	}
	const version = 1
	replies, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: netlink.HeaderType(family), Flags: netlink.Request | flags},
		Data:   append([]byte{command, version, 0, 0}, body...),
	})
	if err != nil || len(replies) == 0 || replies[0].Header.Type == netlink.Error || len(replies[0].Data) < unix.GENL_HDRLEN {
		return nil, err
	}
	attributes, err := netlink.UnmarshalAttributes(replies[0].Data[unix.GENL_HDRLEN:])
	byType := map[uint16][]byte{}
	for _, a := range attributes {
		byType[a.Type] = a.Data
	}
	return byType, err
}
