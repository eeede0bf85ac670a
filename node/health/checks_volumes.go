package health

import (
	"fmt"

	"github.com/cairn-storage/cairn/placement"
)

// VolumeLosses are the volumes whose newest writes may have gone with lost disks.
type VolumeLosses struct {
	Unreadable []string // a part of their journal is on lost disks only
	Impaired   []string // they were recovered without it
}

// LostDisks returns the disks that are marked out or retired, and cannot be read.
func (f *Facts) LostDisks() (lost []uint32) {
	for _, d := range f.Disks {
		if id := placement.DiskID(d.Id); !placement.AdminState(d.Admin).Counted() && (f.Beats[id] == nil || !f.up(placement.NodeID(d.Node))) {
			lost = append(lost, d.Id)
		}
	}
	return lost
}

func findVolumeLosses(v *view) (out []Condition) {
	if names := v.Volumes.Unreadable; len(names) > 0 {
		out = append(out, Condition{
			Name: "journal-lost", Severity: Critical, Stops: true, Affected: names,
			What: fmt.Sprintf("the most recent writes to %s exist only on lost disks", list(names)),
			Next: "bring one of the disks back; or attach the volume, which discards those writes once the disks are retired; or delete the volume",
		})
	}
	if names := v.Volumes.Impaired; len(names) > 0 {
		out = append(out, Condition{
			Name: "volume-impaired", Severity: Warning, Later: true, Affected: names,
			What: fmt.Sprintf("%s may have lost the last writes before a recovery", list(names)),
			Next: "check the filesystem on it, then run `aws ec2 enable-volume-io`",
		})
	}
	return out
}
