// Package listen explains why a server cannot listen on its address.
package listen

import (
	"errors"
	"syscall"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// Advice says what to do about an error of net.Listen.
func Advice(err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return "stop the process that uses the address, or configure another one"
	case diskfs.Exhausted(err):
		return "raise the limit on open files (`ulimit -n`, or LimitNOFILE in a systemd unit), or free memory"
	}
	return "configure an address of this machine, with a port that the user may listen on"
}
