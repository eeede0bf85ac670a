package backend

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
)

// Volumes is the calls on volumes that both the admin API and EC2 have. [client.Client] implements
// it for all accounts, and [Caller.EC2] for the caller's own.
type Volumes interface {
	ListVolumes(ctx context.Context) ([]client.Volume, error)
	GetVolume(ctx context.Context, id string) (*client.Volume, error)
	CreateVolume(ctx context.Context, req client.CreateVolumeRequest) (*client.Volume, error)
	UpdateVolume(ctx context.Context, id string, update client.VolumeUpdate) (*client.Volume, error)
	DeleteVolume(ctx context.Context, id string, opts client.DeleteVolumeOptions) error
	RestoreVolume(ctx context.Context, id string) error
	ListSnapshots(ctx context.Context, volume string) ([]client.Snapshot, error)
	CreateSnapshot(ctx context.Context, volume string, req client.CreateSnapshotRequest) (*client.Snapshot, error)
	DeleteSnapshot(ctx context.Context, id string, opts client.DeleteSnapshotOptions) error
}

// EC2Volumes implements [Volumes] with the EC2 API, where a name is the tag Name. It ignores the options of deletions.
type EC2Volumes struct{ c *Caller }

// EC2 returns the volumes of the caller's account.
func (c *Caller) EC2() EC2Volumes { return EC2Volumes{c} }

type ec2Tags []struct {
	Key   string `xml:"key"`
	Value string `xml:"value"`
}

func (tags ec2Tags) byKey() map[string]string {
	m := map[string]string{}
	for _, t := range tags {
		m[t.Key] = t.Value
	}
	return m
}

type ec2Volume struct {
	ID          string     `xml:"volumeId"`
	Size        uint32     `xml:"size"`
	Snapshot    string     `xml:"snapshotId"`
	Status      string     `xml:"status"`
	Created     time.Time  `xml:"createTime"`
	Until       *time.Time `xml:"recycleBinExitTime"`
	Type        string     `xml:"volumeType"`
	IOPS        uint64     `xml:"iops"`
	Throughput  uint64     `xml:"throughput"`
	Key         string     `xml:"kmsKeyId"`
	Tags        ec2Tags    `xml:"tagSet>item"`
	Attachments []struct {
		Host   string    `xml:"instanceId"`
		Device string    `xml:"device"`
		Since  time.Time `xml:"attachTime"`
	} `xml:"attachmentSet>item"`
}

func (x ec2Volume) volume() client.Volume {
	v := client.Volume{
		ID: x.ID, State: x.Status, SizeGiB: x.Size, Type: x.Type, IOPS: x.IOPS, ThroughputMiB: x.Throughput,
		Source: x.Snapshot, Key: x.Key, Created: x.Created, Until: x.Until, Tags: x.Tags.byKey(),
	}
	if x.Until != nil {
		v.State = "recoverable"
	}
	for _, a := range x.Attachments {
		v.Attachments = append(v.Attachments, client.VolumeAttachment(a))
	}
	return v
}

type ec2Snapshot struct {
	ID          string    `xml:"snapshotId"`
	Volume      string    `xml:"volumeId"`
	Status      string    `xml:"status"`
	Created     time.Time `xml:"startTime"`
	Size        uint32    `xml:"volumeSize"`
	Data        int64     `xml:"fullSnapshotSizeInBytes"`
	Description string    `xml:"description"`
	Tags        ec2Tags   `xml:"tagSet>item"`
}

func (x ec2Snapshot) snapshot() client.Snapshot {
	return client.Snapshot{
		ID: x.ID, Name: x.Tags.byKey()["Name"], Volume: x.Volume, State: x.Status, Created: x.Created, SizeGiB: x.Size, DataBytes: x.Data, Description: x.Description,
	}
}

// list returns the volumes and snapshots on all pages of a listing.
func (e EC2Volumes) list(ctx context.Context, action string, params Params) (volumes []client.Volume, snapshots []client.Snapshot, _ error) {
	for {
		var page struct {
			Volumes   []ec2Volume   `xml:"volumeSet>item"`
			Snapshots []ec2Snapshot `xml:"snapshotSet>item"`
			Next      string        `xml:"nextToken"`
		}
		if err := e.c.Query(ctx, EC2, action, params, &page); err != nil {
			return nil, nil, err
		}
		for _, x := range page.Volumes {
			volumes = append(volumes, x.volume())
		}
		for _, x := range page.Snapshots {
			snapshots = append(snapshots, x.snapshot())
		}
		params["NextToken"] = page.Next
		if page.Next == "" {
			return volumes, snapshots, nil
		}
	}
}

// ListVolumes implements [Volumes]. It leaves out the recycle bin if the caller may not list that.
func (e EC2Volumes) ListVolumes(ctx context.Context) ([]client.Volume, error) {
	live, _, err := e.list(ctx, "DescribeVolumes", Params{})
	if err != nil {
		return nil, err
	}
	binned, _, err := e.list(ctx, "ListVolumesInRecycleBin", Params{})
	if refused, ok := errors.AsType[*Error](err); ok && refused.Code == "UnauthorizedOperation" {
		err = nil
	}
	return append(live, binned...), err
}

// GetVolume implements [Volumes].
func (e EC2Volumes) GetVolume(ctx context.Context, id string) (*client.Volume, error) {
	var found struct {
		Volume ec2Volume `xml:"volumeSet>item"`
	}
	err := e.c.Query(ctx, EC2, "DescribeVolumes", Params{"VolumeId.1": id}, &found)
	return new(found.Volume.volume()), err
}

func named(params Params, resource, name string) Params {
	if name != "" {
		params["TagSpecification.1.ResourceType"], params["TagSpecification.1.Tag.1.Key"], params["TagSpecification.1.Tag.1.Value"] = resource, "Name", name
	}
	return params
}

func number(n uint32) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

// CreateVolume implements [Volumes]. Volumes are not zonal, so by default it names the first zone.
func (e EC2Volumes) CreateVolume(ctx context.Context, req client.CreateVolumeRequest) (*client.Volume, error) {
	params := named(Params{"Size": number(req.SizeGiB), "VolumeType": req.Type, "Iops": number(req.IOPS)}, "volume", req.Name)
	if strings.HasPrefix(req.From, "vol-") {
		var copied struct {
			Volume ec2Volume `xml:"volumeSet>item"`
		}
		params["SourceVolumeId"] = req.From
		err := e.c.Query(ctx, EC2, "CopyVolumes", params, &copied)
		return new(copied.Volume.volume()), err
	}
	var err error
	if req.Zone == "" {
		req.Zone, err = e.Zone(caller.WithDryRun(ctx, false))
	}
	if err != nil {
		return nil, err
	}
	params["AvailabilityZone"], params["SnapshotId"] = req.Zone, req.From
	if req.Encrypted {
		params["Encrypted"], params["KmsKeyId"] = "true", req.Key
	}
	var created ec2Volume
	err = e.c.Query(ctx, EC2, "CreateVolume", params, &created)
	return new(created.volume()), err
}

// Zone returns the name of an availability zone.
func (e EC2Volumes) Zone(ctx context.Context) (string, error) {
	var found struct {
		Names []string `xml:"availabilityZoneInfo>item>zoneName"`
	}
	err := e.c.Query(ctx, EC2, "DescribeAvailabilityZones", nil, &found)
	return append(found.Names, "")[0], err
}

// UpdateVolume implements [Volumes]. It returns only the ID.
func (e EC2Volumes) UpdateVolume(ctx context.Context, id string, u client.VolumeUpdate) (*client.Volume, error) {
	params := Params{"VolumeId": id, "Size": number(u.SizeGiB), "VolumeType": u.Type, "Iops": number(u.IOPS), "Throughput": number(u.ThroughputMiB)}
	return &client.Volume{ID: id}, e.c.Query(ctx, EC2, "ModifyVolume", params, nil)
}

// DeleteVolume implements [Volumes].
func (e EC2Volumes) DeleteVolume(ctx context.Context, id string, _ client.DeleteVolumeOptions) error {
	return e.c.Query(ctx, EC2, "DeleteVolume", Params{"VolumeId": id}, nil)
}

// RestoreVolume implements [Volumes].
func (e EC2Volumes) RestoreVolume(ctx context.Context, id string) error {
	return e.c.Query(ctx, EC2, "RestoreVolumeFromRecycleBin", Params{"VolumeId": id}, nil)
}

// ListSnapshots implements [Volumes].
func (e EC2Volumes) ListSnapshots(ctx context.Context, volume string) ([]client.Snapshot, error) {
	params := Params{"Owner.1": "self"}
	if volume != "" {
		params["Filter.1.Name"], params["Filter.1.Value.1"] = "volume-id", volume
	}
	_, snapshots, err := e.list(ctx, "DescribeSnapshots", params)
	return snapshots, err
}

// CreateSnapshot implements [Volumes].
func (e EC2Volumes) CreateSnapshot(ctx context.Context, volume string, req client.CreateSnapshotRequest) (*client.Snapshot, error) {
	var created ec2Snapshot
	err := e.c.Query(ctx, EC2, "CreateSnapshot", named(Params{"VolumeId": volume}, "snapshot", req.Name), &created)
	return new(created.snapshot()), err
}

// DeleteSnapshot implements [Volumes].
func (e EC2Volumes) DeleteSnapshot(ctx context.Context, id string, _ client.DeleteSnapshotOptions) error {
	return e.c.Query(ctx, EC2, "DeleteSnapshot", Params{"SnapshotId": id}, nil)
}
