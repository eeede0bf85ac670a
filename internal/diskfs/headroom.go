package diskfs

import (
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// spareDescriptors is what a store needs to rotate its log and to flush.
	spareDescriptors = 8
	// shortageMemory is how long a shortage is remembered. Descriptors are free for a moment
	// whenever a crowd of clients is disconnected, until the next crowd is accepted.
	shortageMemory = 10 * time.Second
)

// Headroom watches whether the process can still open files. The zero value is ready for use.
type Headroom struct {
	lastShortage atomic.Pointer[time.Time]
}

// Sample tries to open a few files. Call it every few seconds.
func (h *Headroom) Sample() {
	if OutOfDescriptors(openSpares()) {
		now := time.Now()
		h.lastShortage.Store(&now)
	}
}

// Low reports whether the process can open hardly any more files, or recently could not.
func (h *Headroom) Low() bool {
	h.Sample()
	last := h.lastShortage.Load()
	return last != nil && time.Since(*last) < shortageMemory
}

func openSpares() error {
	for range spareDescriptors {
		fd, err := unix.Open(os.DevNull, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
	}
	return nil
}
