package host

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// Blank reports whether a volume has no allocated block, in its journal or elsewhere. It reads
// with the rights that reservations give to host.
func (h *Host) Blank(ctx context.Context, id catalog.VolumeID, host string) (bool, error) {
	d, err := h.openFor(ctx, id, &Client{Host: host, Since: time.Now(), id: hostID(host)})
	if err != nil {
		return false, err
	}
	defer d.Close()
	for off, size := int64(0), d.Size(); off < size; {
		for e, err := range d.Extents(ctx, nil, off, size-off) {
			if err != nil || e.Flags&nbd.ExtentHole == 0 {
				return false, err
			}
			off += e.Length
		}
	}
	return true, nil
}
