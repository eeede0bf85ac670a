package ec2

import (
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// volumeItem is a volume on the wire.
type volumeItem struct {
	VolumeID    string              `xml:"volumeId"`
	Size        uint32              `xml:"size"`
	SnapshotID  string              `xml:"snapshotId"`
	Zone        string              `xml:"availabilityZone"`
	ZoneID      string              `xml:"availabilityZoneId"`
	Status      string              `xml:"status"`
	CreateTime  *string             `xml:"createTime"`
	Attachments set[attachmentItem] `xml:"attachmentSet"`
	VolumeType  string              `xml:"volumeType"`
	IOPS        uint64              `xml:"iops,omitempty"`
	Throughput  uint32              `xml:"throughput,omitempty"`
	Encrypted   bool                `xml:"encrypted"`
	Key         string              `xml:"kmsKeyId,omitempty"`
	SSEType     string              `xml:"sseType"`
	MultiAttach bool                `xml:"multiAttachEnabled"`
	Tags        set[tag]            `xml:"tagSet"`
}

func (q *request) volume(v *control.Volume) volumeItem {
	x := volumeItem{
		VolumeID: v.ID.String(), Size: v.Size, Zone: q.zoneName(v.Zone), ZoneID: v.Zone, Status: volumeState(v), CreateTime: stamp(v.Created),
		VolumeType: v.Type.String(), IOPS: v.Performance().IOPS, Throughput: v.Throughput,
		Encrypted: v.Encryption.On(), Key: q.keyOf(&v.Encryption), SSEType: sseType(&v.Encryption), MultiAttach: v.MultiAttach, Tags: tagSet(v.Tags),
	}
	if from, ok := v.From(); ok {
		x.SnapshotID = from.String()
	}
	for _, a := range v.Attachments {
		x.Attachments.add(attachmentOf(v.ID, &a, "attached"))
	}
	return x
}

func volumeState(v *control.Volume) string {
	switch {
	case v.State == machine.VolumeCreating && v.Copy.Failed != "":
		return "error"
	case v.State == machine.VolumeCreating:
		return "creating"
	case len(v.Attachments) > 0:
		return "in-use"
	}
	return "available"
}

// createdVolume is the answer of CreateVolume.
type createdVolume struct {
	head
	volumeItem
}

// spec reads size, type and performance. CreateVolume's type is gp2 unless it is
// said.
func (p *params) spec(kind machine.Type) machine.Spec {
	s := machine.Spec{
		Size: p.num("Size"), Type: kind, IOPS: p.num("Iops"), Throughput: p.num("Throughput"), MultiAttach: p.flag("MultiAttachEnabled"),
	}
	if t, given := p.volumeType(); given {
		s.Type = t
	}
	return s
}

func (p *params) volumeType() (t machine.Type, given bool) {
	name := p.str("VolumeType")
	if name == "" {
		return 0, false
	}
	t, err := machine.ParseType(name)
	if err != nil {
		p.fail("InvalidParameterValue", "Value (%s) for parameter VolumeType is invalid.", name)
	}
	return t, true
}

func createVolume(q *request) (result, error) {
	x := &control.CreateVolume{Token: q.str("ClientToken")}
	from := q.str("SnapshotId")
	q.parseSnapshot(from)
	x.Spec, x.Zone, x.Tags = q.spec(machine.TypeGP2), q.zone(), q.tags("volume")
	x.Encrypt = q.encrypt()
	q.num("VolumeInitializationRate") // every volume can be read at full speed from the start
	if x.Size == 0 && from == "" {
		q.fail("MissingParameter", "The request must contain the parameter size or snapshotId")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	v, err := q.volumes.Create(q.caller, from, x)
	if err != nil {
		return nil, err
	}
	return &createdVolume{volumeItem: q.volume(v)}, nil
}

// copiedVolumes is the answer of CopyVolumes.
type copiedVolumes struct {
	head
	Volumes set[volumeItem] `xml:"volumeSet"`
}

func copyVolumes(q *request) (result, error) {
	x := &control.CreateVolume{Token: q.str("ClientToken")}
	from := q.volumeID("SourceVolumeId").String()
	x.Spec, x.Tags = q.spec(machine.TypeGP3), q.tags("volume")
	_, typed := q.volumeType()
	x.Alike = !typed
	if err := q.ready(); err != nil {
		return nil, err
	}
	v, err := q.volumes.Create(q.caller, from, x)
	if err != nil {
		return nil, err
	}
	return &copiedVolumes{Volumes: set[volumeItem]{[]volumeItem{q.volume(v)}}}, nil
}

func deleteVolume(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.Delete(q.caller, id.String(), 0, false)
}
