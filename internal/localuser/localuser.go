// Package localuser keeps the users of this host away from listeners that take no credentials.
//
// The kernel knows who created the socket at the other end of a TCP connection, if that socket is in
// this network namespace. [Users.Admit] asks it, and refuses a connection from this host whose owner is
// not listed or cannot be determined.
//
// A container, a virtual machine and anything else with a network namespace of its own is another host.
// A proxy or a tunnel on this host counts as the user that it runs as, whoever its clients are.
package localuser

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/user"
	"slices"
	"strconv"

	"github.com/cairn-storage/cairn/store"
)

// Users are the IDs of the users who are admitted besides root and the user of this process.
type Users []uint32

// Parse reads user names and numeric IDs.
func Parse(names []string) (Users, error) {
	var users Users
	for _, name := range names {
		id, err := lookUp(name)
		if err != nil {
			return nil, fmt.Errorf("%q is not a user in /etc/passwd; give the number that `id -u NAME` prints", name)
		}
		users = append(users, uint32(id))
	}
	return users, nil
}

func lookUp(name string) (uint64, error) {
	id, err := strconv.ParseUint(name, 10, 32)
	if err == nil {
		return id, nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(u.Uid, 10, 32)
}

// Admit returns nil if an accepted TCP connection comes from one of the users or from another host, and
// otherwise an error of [store.KindDenied]. A wrapper of the socket needs the method NetConn, as in crypto/tls.
func (u Users) Admit(conn net.Conn) error {
	uid, err := peerOwner(conn)
	switch {
	case err == nil && (uid == 0 || int(uid) == os.Geteuid() || slices.Contains(u, uid)):
		return nil
	case err == nil:
		return denied(nil, fmt.Sprintf("local user %d is not admitted; connect as root or as the node's user, or add it to the node's setting local_users", uid))
	case fromOtherHost(conn):
		return nil
	}
	return denied(err, "the node cannot tell which local user has connected; it needs the kernel module tcp_diag, and a connection without address translation")
}

// denied returns a refusal. NBD clients are shown only its hint.
func denied(cause error, hint string) error {
	return &store.Error{Op: "connect without credentials", Kind: store.KindDenied, Err: cause, Hint: hint}
}

// fromOtherHost reports whether a connection has certainly not come from this network namespace.
func fromOtherHost(conn net.Conn) bool {
	local, remote, err := endpoints(conn)
	if err != nil || local.Addr().IsLoopback() || remote.Addr().IsLoopback() {
		return false
	}
	own, err := net.InterfaceAddrs()
	return err == nil && !slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(remote.Addr().AsSlice())
	})
}

func endpoints(conn net.Conn) (local, remote netip.AddrPort, _ error) {
	near, nearOK := conn.LocalAddr().(*net.TCPAddr)
	far, farOK := conn.RemoteAddr().(*net.TCPAddr)
	if !nearOK || !farOK {
		return local, remote, errors.New("the connection is not TCP")
	}
	unmapped := func(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }
	return unmapped(near.AddrPort()), unmapped(far.AddrPort()), nil
}
