// Package localusertest lets a test that runs as root connect as another local user.
package localusertest

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// Dialer returns a dialer whose sockets belong to a user. It skips a test that cannot act for that user.
func Dialer(t testing.TB, uid int) *net.Dialer {
	t.Helper()
	if err := os.Chown(t.TempDir(), uid, -1); err != nil {
		t.Skipf("connecting as user %d needs root: %v", uid, err)
	}
	return &net.Dialer{ControlContext: func(_ context.Context, _, _ string, socket syscall.RawConn) (err error) {
		closed := socket.Control(func(fd uintptr) { err = unix.Fchown(int(fd), uid, -1) })
		return errors.Join(closed, err)
	}}
}
