package ec2

import (
	"slices"
	"strconv"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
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

// maxTogether is how many volumes there are snapshots of at once, as with EC2.
const maxTogether = 128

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
	var ids []catalog.VolumeID
	var attributes []machine.SnapshotAttributes
	choose := func() error {
		for v, err := range q.volumes.Volumes(q.ctx, q.who, machine.VolumeActive, catalog.VolumeID{}) {
			if err != nil {
				return err
			}
			i := slices.IndexFunc(v.Attachments, func(a machine.Attachment) bool { return a.Host == host })
			if i < 0 || slices.Contains(without, v.ID.String()) || noBoot && slices.Contains(bootDevices, v.Attachments[i].Device) {
				continue
			}
			if err := q.onNewSnapshot(v.ID, a.Tags)(); err != nil {
				return err
			}
			of := a
			if copyTags != "" {
				of.Tags = merged(v.Tags, a.Tags)
			}
			ids, attributes = append(ids, v.ID), append(attributes, of)
		}
		return checkTogether(host, len(ids))
	}
	if err := q.ready(q.onInstance(host), choose); err != nil {
		return nil, err
	}
	all, err := q.volumes.TakeSnapshots(q.ctx, q.who, ids, attributes)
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

func checkTogether(host string, volumes int) error {
	switch {
	case volumes > maxTogether:
		return apiError("InvalidParameterValue", "Snapshots can be taken of at most "+strconv.Itoa(maxTogether)+" volumes at once; exclude some")
	case volumes == 0:
		return apiError("InvalidParameterValue", "No volume is attached to the instance '"+host+"', or all are excluded")
	}
	return nil
}

// merged returns tags of which more replace those with the same key.
func merged(tags, more []machine.Tag) []machine.Tag {
	all := slices.Clone(more)
	for _, t := range tags {
		if !slices.ContainsFunc(more, func(m machine.Tag) bool { return m.Key == t.Key }) {
			all = append(all, t)
		}
	}
	return all
}
