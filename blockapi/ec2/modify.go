package ec2

import (
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// modificationItem is a modification on the wire.
type modificationItem struct {
	VolumeID            string  `xml:"volumeId"`
	State               string  `xml:"modificationState"`
	TargetSize          uint32  `xml:"targetSize"`
	TargetIOPS          uint64  `xml:"targetIops"`
	TargetType          string  `xml:"targetVolumeType"`
	TargetThroughput    uint32  `xml:"targetThroughput,omitempty"`
	TargetMultiAttach   bool    `xml:"targetMultiAttachEnabled"`
	OriginalSize        uint32  `xml:"originalSize"`
	OriginalIOPS        uint64  `xml:"originalIops"`
	OriginalType        string  `xml:"originalVolumeType"`
	OriginalThroughput  uint32  `xml:"originalThroughput,omitempty"`
	OriginalMultiAttach bool    `xml:"originalMultiAttachEnabled"`
	Progress            int     `xml:"progress"`
	StartTime           *string `xml:"startTime"`
	EndTime             *string `xml:"endTime"`
}

// modificationStates are EC2's names of the states and how far each is.
var modificationStates = map[machine.ModificationState]struct {
	name     string
	progress int
}{
	machine.ModificationModifying: {"modifying", 0}, machine.ModificationOptimizing: {"optimizing", 50},
	machine.ModificationCompleted: {"completed", 100}, machine.ModificationFailed: {"failed", 0},
}

func modificationOf(id catalog.VolumeID, m *machine.Modification) modificationItem {
	state, t, o := modificationStates[m.State], &m.Target, &m.Original
	return modificationItem{
		id.String(), state.name,
		t.Size, t.Performance().IOPS, t.Type.String(), t.Throughput, t.MultiAttach,
		o.Size, o.Performance().IOPS, o.Type.String(), o.Throughput, o.MultiAttach,
		state.progress, stamp(m.Start), stamp(m.End),
	}
}

type modifiedVolume struct {
	head
	Modification modificationItem `xml:"volumeModification"`
}

func modifyVolume(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	x := &machine.Modify{Size: q.num("Size"), IOPS: q.num("Iops"), Throughput: q.num("Throughput"), MultiAttach: q.maybe("MultiAttachEnabled")}
	x.Type, x.ChangeType = q.volumeType()
	if err := q.ready(); err != nil {
		return nil, err
	}
	v, err := q.volumes.Modify(q.caller, id.String(), x)
	if err != nil {
		return nil, err
	}
	return &modifiedVolume{Modification: modificationOf(id, &v.Modification)}, nil
}

// modificationFilters are the filters of DescribeVolumesModifications.
var modificationFilters = filters[*modificationItem]{
	"modification-state":         func(m *modificationItem) []string { return []string{m.State} },
	"original-iops":              func(m *modificationItem) []string { return []string{number(uint32(m.OriginalIOPS))} },
	"original-size":              func(m *modificationItem) []string { return []string{number(m.OriginalSize)} },
	"original-volume-type":       func(m *modificationItem) []string { return []string{m.OriginalType} },
	"originalMultiAttachEnabled": func(m *modificationItem) []string { return []string{yesNo(m.OriginalMultiAttach)} },
	"start-time":                 func(m *modificationItem) []string { return []string{*m.StartTime} },
	"target-iops":                func(m *modificationItem) []string { return []string{number(uint32(m.TargetIOPS))} },
	"target-size":                func(m *modificationItem) []string { return []string{number(m.TargetSize)} },
	"target-volume-type":         func(m *modificationItem) []string { return []string{m.TargetType} },
	"targetMultiAttachEnabled":   func(m *modificationItem) []string { return []string{yesNo(m.TargetMultiAttach)} },
	"volume-id":                  func(m *modificationItem) []string { return []string{m.VolumeID} },
}

func describeVolumesModifications(q *request) (result, error) {
	from, page := q.askedVolumes()
	filter := modificationFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	return fill(page, "volumeModificationSet", from,
		func(v *control.Volume) modificationItem { return modificationOf(v.ID, &v.Modification) },
		func(m *modificationItem) bool { return m.State != "" && filter(m) }, // most were never modified
		func(m *modificationItem) string { return m.VolumeID })
}
