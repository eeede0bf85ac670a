package ec2

import (
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// binnedSnapshot is a snapshot in the recycle bin, on the wire. When it came there
// is not kept, only how long it stays.
type binnedSnapshot struct {
	SnapshotID  string  `xml:"snapshotId"`
	Exit        *string `xml:"recycleBinExitTime"`
	Description string  `xml:"description"`
	VolumeID    string  `xml:"volumeId"`
}

func listSnapshotsInRecycleBin(q *request) (result, error) {
	from, page := q.askedSnapshots(false, true)
	if err := q.describe(); err != nil {
		return nil, err
	}
	return fill(page, "snapshotSet", from,
		func(s *control.Snapshot) binnedSnapshot {
			return binnedSnapshot{s.ID.String(), stamp(s.Until), s.Description, s.Volume().String()}
		}, all, func(s *binnedSnapshot) string { return s.SnapshotID })
}

// all is the filter of actions that have none.
func all[T any](T) bool { return true }

type restoredSnapshot struct {
	head
	snapshotItem
}

func restoreSnapshotFromRecycleBin(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.RestoreSnapshot(q.caller, id.String())
	if err != nil {
		return nil, err
	}
	return &restoredSnapshot{snapshotItem: q.snapshot(s)}, nil
}

// binnedVolume is a volume in the recycle bin, on the wire.
type binnedVolume struct {
	VolumeID   string  `xml:"volumeId"`
	Type       string  `xml:"volumeType"`
	State      string  `xml:"state"`
	Size       uint32  `xml:"size"`
	IOPS       uint64  `xml:"iops"`
	Throughput uint32  `xml:"throughput,omitempty"`
	Zone       string  `xml:"availabilityZone"`
	CreateTime *string `xml:"createTime"`
	Exit       *string `xml:"recycleBinExitTime"`
}

func listVolumesInRecycleBin(q *request) (result, error) {
	ids := map[string]bool{}
	for _, s := range q.list("VolumeId") {
		q.parseVolume(s)
		ids[s] = true
	}
	page := q.page(len(ids) > 0)
	after := q.parseVolume(page.token)
	if err := q.describe(); err != nil {
		return nil, err
	}
	item := func(v *control.Volume) binnedVolume {
		return binnedVolume{v.ID.String(), v.Type.String(), "recoverable", v.Size, v.Performance().IOPS, v.Throughput, q.zoneName(v.Zone), stamp(v.Created), stamp(v.Until)}
	}
	return fill(page, "volumeSet", q.listing.Volumes(machine.VolumeRecoverable, after), item,
		func(v *binnedVolume) bool { return len(ids) == 0 || ids[v.VolumeID] },
		func(v *binnedVolume) string { return v.VolumeID })
}

func restoreVolumeFromRecycleBin(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.Restore(q.caller, id.String())
}
