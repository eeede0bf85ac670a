package health

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// VolumeLosses is what the metadata of the volumes says about their newest writes.
type VolumeLosses struct {
	Unreadable []string // a part of their journal is on lost disks only
	Impaired   []string // they were recovered without it

	Unreported [][]uint32     // the disks of the journal segments that no node reports
	Standalone [][]uint32     // the same in a dev cluster, whose volumes' owner outlives every node
	Unowned    []string       // the volumes with such segments whose owner is gone or silent
	Waiting    VolumeJournals // the journals of the Unowned
	Blocked    []string       // those of the Unowned whose journals name a blob that cannot be read
	Unchecked  []string       // those of the Unowned whose journals could not be read to the end
	Unknown    bool           // the metadata has not been read since nodes or disks came or went

	Provisioned uint64 // the sum of their sizes in bytes, if the scan was for that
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

// findWeakJournals is about journals that survive less than new ones would.
func findWeakJournals(v *view) (out []Condition) {
	if v.Volumes.Unknown {
		out = append(out, Condition{
			Name: "journals-unknown", Severity: Warning, Affected: []string{},
			What: "the metadata of the volumes has not been read yet, so it is not known what their journals survive",
			Next: "wait a few seconds; bring back the nodes that are down",
		})
	}
	if names := v.Volumes.Unchecked; len(names) > 0 && !v.Volumes.Unknown {
		out = append(out, Condition{
			Name: "journals-unknown", Severity: Warning, Affected: names,
			What: fmt.Sprintf("it is not known whether the newest writes to %s can be read", list(names)),
			Next: "run `cairn restore check`, which waits longer and says why",
		})
	}
	if names := v.Volumes.Unowned; len(names) > 0 {
		out = append(out, Condition{
			Name: "journal-unowned", Severity: Warning, Affected: names,
			What: fmt.Sprintf("no node serves %s, whose newest writes may be in the journal only", list(names)),
			Next: v.unownedAdvice(),
		})
	}
	if disks := v.outlook.deadJournalDisks(); len(disks) > 0 {
		out = append(out, Condition{
			Name: "journal-degraded", Severity: Warning, Affected: disks,
			What: fmt.Sprintf("volume journals still have replicas on %s, which cannot be used", list(disks)),
			Next: "bring the disks back; the journals move by themselves with the next write, or once the disks have failed or are marked out",
		})
	}
	return out
}

// unownedAdvice allows for the journals that no node flushes by itself, since a retired disk may
// have writes that were acknowledged and not flushed.
func (v *view) unownedAdvice() string {
	names := v.Volumes.Waiting.with(func(segment []uint32) bool {
		left := slices.DeleteFunc(slices.Clone(segment), v.outlook.isRetired)
		return len(left) < toFence(segment)
	})
	if len(names) == 0 {
		return "wait a few seconds for another node to flush the journal; if this lasts, bring back the nodes that are down, or attach the volume"
	}
	return fmt.Sprintf("attach %s once, which flushes the remaining journal replica; the others were on disks that are replaced or removed", list(names))
}

// strandedVolumes names the volumes that no node serves or can take over, except those whose
// journals are lost.
func (v *view) strandedVolumes() []string {
	if v.Volumes.Unknown || v.outlook.topo == nil {
		return nil
	}
	names := v.Volumes.Waiting.with(func(segment []uint32) bool { return v.outlook.strands(segment, true, noNode) })
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(v.Volumes.Unreadable, name) })
}

func findVolumeLosses(v *view) (out []Condition) {
	if names := v.Volumes.Unreadable; len(names) > 0 {
		out = append(out, Condition{
			Name: "journal-lost", Severity: Critical, Stops: true, Affected: names,
			What: fmt.Sprintf("the most recent writes to %s exist only on lost disks", list(names)),
			Next: v.reopenFirst() + "bring one of the disks back; or attach the volume, which discards those writes once the disks are replaced (see `cairn disk replace --help`) or their nodes removed",
		})
	}
	if names := v.strandedVolumes(); len(names) > 0 {
		out = append(out, Condition{
			Name: "journal-unavailable", Severity: Critical, Stops: true, Affected: names,
			What: labelled("volume", names)[0] + " cannot be read or written", detail: "too few journal replicas respond",
			Next: v.reopenFirst() + "bring back the nodes and disks that are down; if they are lost for good, see `cairn node remove --help` and `cairn disk replace --help`",
		})
	}
	if names := v.Volumes.Blocked; len(names) > 0 && !v.Volumes.Unknown {
		out = append(out, Condition{
			Name: "data-unreadable", Severity: Critical, Stops: true, Affected: names,
			What: labelled("volume", names)[0] + " cannot be read or written", detail: "too few disks respond that have the latest large writes",
			Next: v.reopenFirst() + "bring back the missing nodes and disks, including any that were removed or replaced; if they are lost for good, create a new volume from a snapshot",
		})
	}
	if names := v.Volumes.Impaired; len(names) > 0 {
		out = append(out, Condition{
			Name: "volume-impaired", Severity: Warning, Later: true, Affected: names,
			What: fmt.Sprintf("%s may have lost the last writes before a recovery", labelled("volume", names)[0]),
			Next: "check the filesystem on it, then run `aws ec2 enable-volume-io`",
		})
	}
	return out
}
