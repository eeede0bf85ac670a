package listen

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdviceFitsTheError(t *testing.T) {
	for errno, want := range map[syscall.Errno]string{
		syscall.EADDRINUSE:    "stop the process",
		syscall.EMFILE:        "limit on open files",
		syscall.EADDRNOTAVAIL: "an address of this machine",
	} {
		require.Contains(t, Advice(&net.OpError{Op: "listen", Err: errno}), want)
	}
}
