package topology

import (
	"slices"

	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
)

// SafeToRemove reports whether the plan drains a single disk, and [Follow] calls it safe to switch off.
func SafeToRemove(f *health.Facts, disk uint32, journals Journals) bool {
	if !slices.Contains(f.Plan.GetDisks(), disk) {
		return false
	}
	waits := diskWaits(f, journals, func(d *pb.DiskRow) bool { return d.Id == disk })
	return len(waits) == 0 && len(mirrorWaits(f, disk)) == 0
}
