package permit

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Resource is something that an action is about.
type Resource struct {
	ARN   string
	Owner string // canonical id
	Keys  iam.Keys

	public bool
	shared []string // canonical ids
}

// Shareable are the actions that sharing a snapshot allows to other accounts.
var Shareable = []string{
	"ec2:CreateVolume", "ec2:CopySnapshot", "ec2:EnableFastSnapshotRestores", "ec2:DisableFastSnapshotRestores",
	"ebs:ListSnapshotBlocks", "ebs:ListChangedBlocks", "ebs:GetSnapshotBlock",
}

// Request returns the question whether a caller has an action on the resource.
func (r Resource) Request(action string, who *iam.Identity) iam.Request {
	q := iam.Request{Action: action, Resource: r.ARN, Owner: r.Owner, Keys: r.Keys}
	if who != nil && (r.public || slices.Contains(r.shared, who.CanonicalID)) && slices.Contains(Shareable, action) {
		q.Granted = policy.AllowAccount
	}
	return q
}

// With returns the resource with more keys.
func (r Resource) With(more ...iam.Keys) Resource {
	r.Keys = maps.Clone(r.Keys)
	for _, keys := range more {
		maps.Copy(r.Keys, keys)
	}
	return r
}

// VolumeARN returns the ARN of an account's volume.
func VolumeARN(region, owner, id string) string {
	return "arn:aws:ec2:" + region + ":" + iam.AccountID(owner) + ":volume/" + id
}

// SnapshotARN returns the ARN of a snapshot. It names no account.
func SnapshotARN(region, id string) string { return "arn:aws:ec2:" + region + "::snapshot/" + id }

// ZoneName returns what a zone of the cluster is called in EC2: the region and, apart from it
// unless it is one letter as EC2's are, the zone. No zone has no name.
func ZoneName(region, zone string) string {
	switch len(zone) {
	case 0:
		return ""
	case 1:
		return region + zone
	}
	return region + "-" + zone
}

func named(region, owner, arn string) Resource {
	return Resource{ARN: arn, Owner: owner, Keys: iam.Keys{"ec2:region": {region}}}
}

// Missing is a resource that does not exist.
func Missing(region, arn string) Resource { return named(region, "", arn) }

// Account is what actions are about that have no resource, such as most that describe.
func Account(region, owner string) Resource { return named(region, owner, "*") }

// Instance is a host that an account's volumes are attached to. Nothing is known of it but
// its name.
func Instance(region, owner, host string) Resource {
	r := named(region, owner, "arn:aws:ec2:"+region+":"+iam.AccountID(owner)+":instance/"+host)
	r.Keys.Set("ec2:instanceid", host)
	return r
}

// Volume is a volume that exists.
func Volume(region string, v *control.Volume) Resource {
	r := volume(region, v.ID.String(), &v.Attributes, v.Encryption.On())
	r.Keys.Set("ec2:volumeid", v.ID.String())
	if from, ok := v.From(); ok {
		r.Keys.Set("ec2:parentsnapshot", SnapshotARN(region, from.String()))
	}
	r.tag(v.Tags)
	return r
}

// NewVolume is a volume that is to be made.
func NewVolume(region string, p *control.Plan) Resource {
	return volume(region, "*", &p.Attributes, p.Encrypted)
}

func volume(region, id string, a *machine.Attributes, encrypted bool) Resource {
	r, spec := named(region, a.User, VolumeARN(region, a.User, id)), a.WithDefaults()
	r.Keys.Set("ec2:availabilityzone", ZoneName(region, a.Zone))
	r.Keys.Set("ec2:availabilityzoneid", a.Zone)
	r.Keys.Set("ec2:encrypted", strconv.FormatBool(encrypted))
	r.Keys.Set("ec2:volumetype", spec.Type.String())
	r.count("ec2:volumesize", uint64(spec.Size))
	r.count("ec2:volumeiops", spec.Performance().IOPS)
	r.count("ec2:volumethroughput", uint64(spec.Throughput))
	if spec.Type == machine.TypeUnlimited { // it exceeds any ceiling that a policy sets
		r.count("ec2:volumeiops", math.MaxInt32)
		r.count("ec2:volumethroughput", math.MaxInt32)
	}
	return r
}

// Snapshot is a snapshot that exists, as [control.Service.Snapshot] shows it to the caller:
// to other accounts it has no tags.
func Snapshot(region string, s *control.Snapshot) Resource {
	r := NewSnapshot(region, s.Owner, s.Size)
	r.ARN, r.public, r.shared = SnapshotARN(region, s.ID.String()), s.Public, s.Users
	r.Keys.Set("ec2:snapshotid", s.ID.String())
	r.Keys.Set("ec2:snapshottime", s.Started.Std().UTC().Format(time.RFC3339))
	r.Keys.Set("ec2:parentvolume", VolumeARN(region, s.Owner, s.Volume().String()))
	r.Keys.Set("ec2:encrypted", strconv.FormatBool(s.Encryption.On()))
	r.tag(s.Tags)
	return r
}

// NewSnapshot is a snapshot of some GiB that is to be made.
func NewSnapshot(region, owner string, size uint32) Resource {
	r := named(region, owner, SnapshotARN(region, "*"))
	r.Keys.Set("ec2:owner", iam.AccountID(owner))
	r.count("ec2:volumesize", uint64(size))
	return r
}

// RequestTags returns the keys of tags that a request sets or removes.
func RequestTags(tags []machine.Tag) iam.Keys {
	keys := iam.Keys{}
	for _, t := range tags { // one by one: a request may name a key twice
		keys.RequestTags(map[string]string{t.Key: t.Value})
	}
	return keys
}

func (r Resource) tag(tags []machine.Tag) {
	for _, t := range tags {
		r.Keys.ResourceTags(map[string]string{t.Key: t.Value}, "ec2")
	}
}

// count leaves out what a resource does not have.
func (r Resource) count(key string, n uint64) {
	if n != 0 {
		r.Keys.Set(key, strconv.FormatUint(n, 10))
	}
}
