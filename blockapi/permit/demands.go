package permit

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Demands are the checks of the actions that concern more than one resource or state. EC2 and the
// admin API both make them.
type Demands struct {
	Region string
	Action string
	// Ask refuses a caller who does not have an action on a resource.
	Ask func(action string, r Resource) error
}

// Create checks what is to be made. To give it tags, the caller needs ec2:CreateTags too.
// Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/supported-iam-actions-tagging.html
func (d Demands) Create(r Resource, tags []machine.Tag) error {
	r = r.With(RequestTags(tags))
	if err := d.Ask(d.Action, r); err != nil || len(tags) == 0 {
		return err
	}
	_, operation, _ := strings.Cut(d.Action, ":")
	r.Keys.Set("ec2:createaction", operation)
	return d.Ask("ec2:CreateTags", r)
}

// NewVolume checks a volume as it will be. The caller checks its source.
func (d Demands) NewVolume(x *control.CreateVolume, p *control.Plan) error {
	keys := iam.Keys{}
	switch {
	case x.Snapshot != catalog.SnapshotID{}:
		keys.Set("ec2:parentsnapshot", SnapshotARN(d.Region, x.Snapshot.String()))
	case x.Volume != catalog.VolumeID{}:
		keys.Set("ec2:parentvolume", VolumeARN(d.Region, p.User, x.Volume.String()))
	}
	return d.Create(NewVolume(d.Region, p).With(keys), x.Tags)
}

// Modification checks a volume as it is and as it will be. Otherwise a caller who may only make
// small volumes could make a large one in two steps.
func (d Demands) Modification(v *control.Volume, x *machine.Modify) error {
	if err := d.Ask(d.Action, Volume(d.Region, v)); err != nil {
		return err
	}
	changed := *v
	changed.Spec = x.Of(v.Spec)
	return d.Ask(d.Action, Volume(d.Region, &changed))
}

// NewSnapshot checks a volume, and the snapshot that is to be taken of it.
func (d Demands) NewSnapshot(v *control.Volume, tags []machine.Tag) error {
	source := Volume(d.Region, v)
	if err := d.Ask(d.Action, source); err != nil {
		return err
	}
	keys := iam.Keys{"ec2:parentvolume": {source.ARN}, "ec2:encrypted": {strconv.FormatBool(v.Encryption.On())}}
	return d.Create(NewSnapshot(d.Region, v.User, v.Size).With(keys), tags)
}
