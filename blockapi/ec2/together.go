package ec2

import (
	"slices"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
)

// takenSnapshot is a snapshot in the answer of CreateSnapshots, which has a state
// where others have a status.
type takenSnapshot struct {
	SnapshotID  string   `xml:"snapshotId"`
	VolumeID    string   `xml:"volumeId"`
	State       string   `xml:"state"`
	StartTime   *string  `xml:"startTime"`
	Progress    string   `xml:"progress"`
	OwnerID     string   `xml:"ownerId"`
	VolumeSize  uint32   `xml:"volumeSize"`
	Description string   `xml:"description"`
	Encrypted   bool     `xml:"encrypted"`
	Tags        set[tag] `xml:"tagSet"`
}

type createdSnapshots struct {
	head
	Snapshots set[takenSnapshot] `xml:"snapshotSet"`
}

// bootDevices are the names under which instances have the volume they start from.
var bootDevices = []string{"/dev/sda1", "/dev/xvda"}

func createSnapshots(q *request) (result, error) {
	const instance = "InstanceSpecification."
	host, noBoot, without := q.need(instance+"InstanceId"), q.flag(instance+"ExcludeBootVolume"), q.list(instance+"ExcludeDataVolumeId")
	a := machine.SnapshotAttributes{Description: q.str("Description"), Tags: q.tags("snapshot")}
	copyTags := q.str("CopyTagsFromSource")
	if copyTags != "" && copyTags != "volume" {
		q.fail("InvalidParameterValue", "Value (%s) for parameter CopyTagsFromSource is invalid.", copyTags)
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	skip := func(v *control.Volume, a *machine.Attachment) bool {
		return slices.Contains(without, v.ID.String()) || noBoot && slices.Contains(bootDevices, a.Device)
	}
	all, err := q.volumes.TakeSnapshots(q.caller, &volumeops.Together{SnapshotAttributes: a, Host: host, Skip: skip, CopyTags: copyTags != ""})
	if err != nil {
		return nil, err
	}
	x := &createdSnapshots{}
	for _, s := range all {
		i := q.snapshot(s)
		x.Snapshots.add(takenSnapshot{i.SnapshotID, i.VolumeID, i.Status, i.StartTime, i.Progress, i.OwnerID, i.VolumeSize, i.Description, i.Encrypted, i.Tags})
	}
	return x, nil
}
