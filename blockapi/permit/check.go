package permit

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Check asks for the action of one signed request. A refusal is [store.KindDenied].
type Check struct {
	Request *access.Request
	Volumes *control.Service
	Region  string
	Action  string // such as "ec2:AttachVolume"
}

// On refuses a caller who does not have the action on a resource.
func (c *Check) On(r Resource) error {
	return c.Request.Authorize(r.Request(c.Action, c.Request.Who))
}

// Demands returns the checks of the action that concern more than one resource.
func (c *Check) Demands() Demands {
	ask := func(action string, r Resource) error { return c.Request.Authorize(r.Request(action, c.Request.Who)) }
	return Demands{Region: c.Region, Action: c.Action, Ask: ask}
}

// Create is [Demands.Create].
func (c *Check) Create(r Resource, tags []machine.Tag) error { return c.Demands().Create(r, tags) }

// Volume returns a volume on which the caller has the action. The keys are the request's.
func (c *Check) Volume(id catalog.VolumeID, keys ...iam.Keys) (*control.Volume, error) {
	v, err := c.Volumes.Volume(c.Request.Context(), c.Request.Who.CanonicalID, id)
	if err != nil {
		return nil, c.missing(VolumeARN(c.Region, c.Request.Who.CanonicalID, id.String()), keys, err)
	}
	return v, c.On(Volume(c.Region, v).With(keys...))
}

// Snapshot returns a snapshot on which the caller has the action. The keys are the request's.
func (c *Check) Snapshot(id catalog.SnapshotID, keys ...iam.Keys) (*control.Snapshot, error) {
	s, err := c.Volumes.Snapshot(c.Request.Context(), c.Request.Who.CanonicalID, id)
	if err != nil {
		return nil, c.missing(SnapshotARN(c.Region, id.String()), keys, err)
	}
	return s, c.On(Snapshot(c.Region, s).With(keys...))
}

// missing tells that something does not exist only to a caller who would have the action on it.
func (c *Check) missing(arn string, keys []iam.Keys, err error) error {
	if !store.Is(err, store.KindNotFound) {
		return err
	}
	return cmp.Or(c.On(named(c.Region, c.Request.Who.CanonicalID, arn).With(keys...)), err)
}

// Find returns the volume or snapshot that has an ARN, whosever it is. Errors:
// [store.KindInvalid], [store.KindNotFound].
func Find(ctx context.Context, volumes *control.Service, region, arn string) (r Resource, err error) {
	_, name, _ := strings.Cut(arn, "/")
	if id, err := catalog.ParseVolumeID(name); err == nil {
		v, err := volumes.Volume(ctx, control.Operator, id)
		if err != nil {
			return r, err
		}
		r = Volume(region, v)
	} else if id, err := catalog.ParseSnapshotID(name); err == nil {
		s, err := volumes.Snapshot(ctx, control.Operator, id)
		if err != nil {
			return r, err
		}
		sharing, err := volumes.PublicSharing(ctx, s.Owner)
		if err != nil {
			return r, err
		}
		s.Public = s.Public && sharing != control.SharingBlocked
		r = Snapshot(region, s)
	}
	if r.ARN != arn {
		return Resource{}, &store.Error{
			Op: "find resource", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.120q", arn),
			Hint: "write arn:aws:ec2:" + region + ":ACCOUNT:volume/ID or " + SnapshotARN(region, "ID"),
		}
	}
	return r, nil
}
