// Package volumeops is the operations on volumes and snapshots, as EC2, the EBS direct APIs and the
// admin API offer them. Each takes its caller and authorizes itself (see package caller), and leaves
// the work to package control.
//
// # Contract
//
//   - An action must be allowed on every resource that an operation names, each with its own
//     condition keys. What an operation creates has no id yet: it is "volume/*" or "snapshot/*".
//   - A volume is given by its name or id, and a snapshot as in [control.Service.ResolveSnapshot].
//   - What the caller does not reach does not exist. Who lacks the action is told that, and not
//     whether the resource exists.
//
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
// and list_amazonelasticblockstore.html beside it.
package volumeops

import (
	"cmp"
	"context"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

// Buffers lends the memory of blocks and chunks.
type Buffers interface {
	BlockBuffer() []byte
	ChunkBuffer() []byte
	FreeBlock([]byte)
}

// Service has the operations. Its methods may be called concurrently.
type Service struct {
	Buffers
	volumes *control.Service
	region  string
	zones   func() []string
}

// New returns the operations on some volumes. zones returns the names of the cluster's zones.
func New(volumes *control.Service, region string, zones func() []string) *Service {
	return &Service{Buffers: volumes, volumes: volumes, region: region, zones: zones}
}

// KeyARN returns the ARN of the KMS key of a volume or a snapshot.
func (s *Service) KeyARN(ctx context.Context, id string) string {
	return s.volumes.KeyARN(ctx, s.region, id)
}

func authorize(c *caller.Caller, action string, r permit.Resource) error {
	return c.Authorize(r.Request(action, c.Who))
}

// volume returns a volume on which the caller has an action. The keys are the request's.
func (s *Service) volume(c *caller.Caller, action, name string, keys ...iam.Keys) (*control.Volume, error) {
	v, err := s.volumes.Resolve(c.Context(), c.Scope(), name)
	if store.Is(err, store.KindNotFound) && c.Who != nil {
		missing := permit.Missing(s.region, permit.VolumeARN(s.region, c.Who.CanonicalID, name))
		err = cmp.Or(authorize(c.Viewer(), action, missing.With(keys...)), err)
	}
	if err != nil {
		return nil, err
	}
	return v, authorize(c, action, permit.Volume(s.region, v).With(keys...))
}

// snapshot is [Service.volume] for a snapshot.
func (s *Service) snapshot(c *caller.Caller, action, name string, keys ...iam.Keys) (*control.Snapshot, error) {
	var x *control.Snapshot
	id, err := s.volumes.ResolveSnapshot(c.Context(), c.Scope(), name)
	if err == nil {
		x, err = s.volumes.Snapshot(c.Context(), c.Scope(), id)
	}
	if err == nil && c.Who != nil && x.Internal() {
		err = &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Reason: machine.ReasonSnapshot, Resource: id.String()}
	}
	if store.Is(err, store.KindNotFound) {
		missing := permit.Missing(s.region, permit.SnapshotARN(s.region, name))
		err = cmp.Or(authorize(c.Viewer(), action, missing.With(keys...)), err)
	}
	if err != nil {
		return nil, err
	}
	return x, authorize(c, action, permit.Snapshot(s.region, x).With(keys...))
}

// onVolume is the whole authorization of an operation that is one action on one volume.
func (s *Service) onVolume(c *caller.Caller, action, name string) (*control.Volume, error) {
	c.Performs(action)
	v, err := s.volume(c, action, name)
	if err != nil {
		return nil, err
	}
	return v, c.Proceed()
}

// onSnapshot is [Service.onVolume] for a snapshot.
func (s *Service) onSnapshot(c *caller.Caller, action, name string, keys ...iam.Keys) (*control.Snapshot, error) {
	c.Performs(action)
	x, err := s.snapshot(c, action, name, keys...)
	if err != nil {
		return nil, err
	}
	return x, c.Proceed()
}

// onAccount is [Service.onVolume] for an action that has no resource.
func (s *Service) onAccount(c *caller.Caller, action string) error {
	c.Performs(action)
	if err := authorize(c, action, permit.Account(s.region, c.Scope())); err != nil {
		return err
	}
	return c.Proceed()
}

// creation authorizes what is to be created. To give it tags, the caller needs ec2:CreateTags too.
// Source: https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/supported-iam-actions-tagging.html
func creation(c *caller.Caller, action string, r permit.Resource, tags []machine.Tag) error {
	r = r.With(permit.RequestTags(tags))
	if err := authorize(c, action, r); err != nil || len(tags) == 0 {
		return err
	}
	_, operation, _ := strings.Cut(action, ":")
	r.Keys.Set("ec2:createaction", operation)
	return authorize(c, "ec2:CreateTags", r)
}
