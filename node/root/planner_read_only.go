package root

import "github.com/cairn-storage/cairn/placement"

// ReadOnlyReason is why a disk hangs whose writes fail with EROFS.
const ReadOnlyReason = "its filesystem is read-only"

// readOnly reports whether a disk's node says that its filesystem has become read-only, as ext4
// does after an error. That is no sign of a partition.
func (p *Planner) readOnly(d placement.DiskID) bool {
	beat := p.client.live.Disk(d)
	return beat.GetHung() && beat.Why == ReadOnlyReason
}
