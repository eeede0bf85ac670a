package csi

import (
	"os"

	"github.com/cairn-storage/cairn/client"
)

// This file handles what the driver of release 0.2.0 left on volumes and nodes: a marker on a volume
// that it was formatting, and mappings under the node's plain name, which later drivers resume.

// The marker is near the end of the device. It proves nothing: data may have been written beside it since.
const (
	marker        = "cairn csi: this volume is being formatted and holds no data\n"
	markerFromEnd = 512 << 10
)

func (d *disk) eraseMarker() error {
	return d.change(func(f *os.File) error {
		_, err := f.WriteAt(make([]byte, len(marker)), d.bytes-markerFromEnd)
		return err
	})
}

// mappedByHand reports whether a device on this node is not the driver's. Release 0.2.0 mapped by the
// node's name as people do, but never while that name was idle.
func (n *node) mappedByHand(m *mapping, r *client.Reservations) bool {
	if IsIncarnation(m.Host) {
		return false
	}
	h := registrant(r, m.Host)
	return m.Host != n.ID || r.Type == "" || h.Holds && stateOf(h) != keyInUseByName
}
