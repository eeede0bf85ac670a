package health

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// VolumeJournals has, by volume, the disks of each journal segment that may hold unflushed writes.
type VolumeJournals map[string][][]uint32

// JournalDisks returns the disks whose journals can be read after a loss.
func (f *Facts) JournalDisks(loss Loss) (disks []uint32) {
	o := &Outlook{f: f, disks: f.diskStates(loss), retired: f.retiredDisks()}
	for _, d := range f.Disks {
		if o.journalServes(placement.DiskID(d.Id)) {
			disks = append(disks, d.Id)
		}
	}
	return disks
}

// LastJournalCopies names the volumes with a segment that is on a lost disk or node, and on no
// other disk that can be read now.
func (f *Facts) LastJournalCopies(journals VolumeJournals, loss Loss) []string {
	lost := f.disksOf(loss)
	left := f.JournalDisks(loss)
	return journals.with(func(segment []uint32) bool { return overlap(segment, lost) && !overlap(segment, left) })
}

// UnreadableJournals names the volumes that a new owner cannot open now, because too few replicas
// of a segment can be read.
func (f *Facts) UnreadableJournals(journals VolumeJournals) []string {
	serving := f.JournalDisks(Loss{})
	o := &Outlook{retired: f.retiredDisks()}
	return journals.with(func(segment []uint32) bool {
		left := slices.DeleteFunc(slices.Clone(segment), func(d uint32) bool { return !slices.Contains(serving, d) })
		return !o.canTakeOver(segment, len(left))
	})
}

// with names, in order, the volumes that have a matching segment.
func (j VolumeJournals) with(matches func(segment []uint32) bool) (volumes []string) {
	for volume, segments := range j {
		if slices.ContainsFunc(segments, matches) {
			volumes = append(volumes, volume)
		}
	}
	slices.Sort(volumes)
	return volumes
}

func overlap(a, b []uint32) bool {
	return slices.ContainsFunc(a, func(x uint32) bool { return slices.Contains(b, x) })
}

// List writes names for a sentence: "a1, a2, b1, b2 and 3 more".
func List(names []string) string { return list(names) }
