package manage

import (
	"cmp"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// maxVolumeToken is the length of the longest client token, as in EC2.
const maxVolumeToken = 64

func checkToken(op, token string) error {
	if len(token) > maxVolumeToken {
		return store.Errorf(store.KindInvalid, op, "the token has %d bytes; use at most %d", len(token), maxVolumeToken)
	}
	return nil
}

// Create makes a volume of the root account's.
func (h *Volumes) Create(c *caller.Caller, q client.CreateVolumeRequest) (*client.Volume, error) {
	root, err := findAccount(c, h.IAM, "")
	if err != nil {
		return nil, err
	}
	x := &control.CreateVolume{Name: q.Name, Token: q.Token, Alike: q.Type == "", Encrypt: control.Encrypt{On: q.Encrypted, Key: q.Key, NewDataKey: q.NewDataKey}}
	x.User = root.CanonicalID
	x.Tags = tagList(q.Tags)
	x.Spec = machine.Spec{Size: q.SizeGiB, IOPS: q.IOPS, Throughput: q.ThroughputMiB}
	if q.Type != "" {
		x.Type, err = machine.ParseType(q.Type)
	}
	if err == nil && q.Zone != "" {
		x.Zone, err = h.Ops.Zone(q.Zone)
	}
	if err := cmp.Or(err, checkToken("create volume", q.Token)); err != nil {
		return nil, err
	}
	v, err := h.Ops.Create(c, q.From, x)
	if err != nil {
		return nil, err
	}
	view, err := h.volumeView(c, v, q.Name)
	if err != nil {
		return nil, err
	}
	return new(view(v)), nil
}

// Modify changes the size, the type or the performance of a volume.
func (h *Volumes) Modify(c *caller.Caller, name string, q client.VolumeUpdate) (_ *client.Volume, err error) {
	x := &machine.Modify{Size: q.SizeGiB, IOPS: q.IOPS, Throughput: q.ThroughputMiB, ChangeType: q.Type != ""}
	if x.ChangeType {
		x.Type, err = machine.ParseType(q.Type)
	}
	if err != nil {
		return nil, err
	}
	v, err := h.Ops.Modify(c, name, x)
	if err != nil {
		return nil, err
	}
	if h.Ops.Shows(c, volumeops.DescribeVolumes, v.User) {
		return h.Show(c.Viewer(), name)
	}
	p := v.Performance()
	return &client.Volume{
		ID: v.ID.String(), SizeGiB: v.Size, Type: v.Type.String(), IOPS: p.IOPS, ThroughputMiB: p.Throughput >> 20,
		Attachments: []client.VolumeAttachment{}, Tags: map[string]string{},
	}, nil
}
