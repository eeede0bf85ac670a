package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// addJournals limits the margin to that of the volume writes that are not in blobs yet.
func (o *Outlook) addJournals() {
	// A journal replica stays readable on a disk that is marked out.
	serves := func(d placement.DiskID) bool { return o.disks[d] == diskServes }
	for _, n := range o.f.Nodes {
		for _, j := range o.f.ReportOf(n.Id).GetJournals() {
			var copies placement.PG
			for _, d := range j.Disks[:min(len(j.Disks), placement.MaxShards)] {
				copies.Holders = append(copies.Holders, placement.DiskID(d))
			}
			m := placement.BlobMargin(o.topo, 1, &copies, 0, serves)
			if o.Data.journals != nil {
				m = m.And(*o.Data.journals)
			}
			o.Data.journals = &m
		}
	}
	if m := o.Data.journals; m != nil {
		o.Data.limitTo(atLeast(*m, noMargin)) // the volume's owner has the writes in memory
	}
}

// Journals returns what unflushed volume writes survive; ok is false if there are none.
func (o *Outlook) Journals() (m placement.Margin, ok bool) {
	if o.Data.journals == nil {
		return m, false
	}
	return *o.Data.journals, true
}

// strandsVolumes reports whether a lost node owns a volume that keeps too few journal replicas for
// a takeover. The new owner must fence two of three replicas, or one of fewer.
func (o *Outlook) strandsVolumes(loss Loss) bool {
	for _, owner := range loss.Nodes {
		for _, j := range o.f.ReportOf(owner).GetOpenJournals() {
			left := slices.DeleteFunc(slices.Clone(j.Disks), func(d uint32) bool { return o.disks[placement.DiskID(d)] != diskServes })
			if len(left) < max(len(j.Disks)-1, 1) {
				return true
			}
		}
	}
	return false
}

// VolumesReadable reports whether the journals let all volumes be read. A volume is read without
// an owner only while its group has no quorum.
func (o *Outlook) VolumesReadable() bool {
	if m, ok := o.Journals(); ok && m.Disks < 0 {
		return false
	}
	return !o.VolumesWait || !slices.ContainsFunc(o.Metadata.Groups, func(g Group) bool { return g.ID != uint32(root.Group) && g.Quorum })
}
