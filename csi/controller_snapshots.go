package csi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

type snapshot struct {
	*spec.Snapshot
	name    string // as [cairnName] gave it
	stored  string // the name of the filesystem snapshot that holds it
	problem string // why it will never be ready
}

func (c *controller) CreateSnapshot(ctx context.Context, req *spec.CreateSnapshotRequest) (*spec.CreateSnapshotResponse, error) {
	b, h, err := c.backendOf(req.GetSourceVolumeId())
	if err := cmp.Or(required("name", req.GetName()), err); err != nil {
		return nil, err
	}
	for name := range req.GetParameters() {
		if !strings.HasPrefix(name, metadataPrefix) {
			return nil, invalid("a VolumeSnapshotClass has no parameters; remove %q", name)
		}
	}
	name := cairnName(req.GetName())
	s, err := c.snapshotNamed(ctx, name, h.prefix)
	if err != nil {
		return nil, err
	}
	if s == nil {
		v, err := b.get(ctx, h)
		if err != nil {
			return nil, err
		}
		s, err = b.takeSnapshot(ctx, v, name)
		if err != nil {
			return nil, err
		}
	}
	switch {
	case s.GetSourceVolumeId() != h.String():
		return nil, status.Errorf(codes.AlreadyExists, "the snapshot %s exists, but is of %s", name, s.GetSourceVolumeId())
	case s.problem != "":
		return nil, status.Errorf(codes.Internal, "the snapshot %s failed: %s", name, s.problem)
	}
	return &spec.CreateSnapshotResponse{Snapshot: s.Snapshot}, nil
}

// snapshotNamed returns the snapshot with a name, or nil. It looks at both backends, beginning
// with that of a prefix.
func (c *controller) snapshotNamed(ctx context.Context, name, first string) (*snapshot, error) {
	prefixes := []string{blockPrefix, filesPrefix}
	if first == filesPrefix {
		slices.Reverse(prefixes)
	}
	for _, prefix := range prefixes {
		all, err := c.backends[prefix].listSnapshots(ctx)
		if err != nil && (prefix == first || !outOfReach(err)) {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(s *snapshot) bool { return s.name == name }); i >= 0 {
			return all[i], nil
		}
	}
	return nil, nil
}

func (c *controller) DeleteSnapshot(ctx context.Context, req *spec.DeleteSnapshotRequest) (*spec.DeleteSnapshotResponse, error) {
	err := required("snapshot ID", req.GetSnapshotId())
	for prefix, b := range c.backends {
		if strings.HasPrefix(req.GetSnapshotId(), prefix) {
			err = b.removeSnapshot(ctx, req.GetSnapshotId())
		}
	}
	return &spec.DeleteSnapshotResponse{}, ignoreNotFound(err)
}

func (c *controller) ListSnapshots(ctx context.Context, req *spec.ListSnapshotsRequest) (*spec.ListSnapshotsResponse, error) {
	var all []*snapshot
	id, source := req.GetSnapshotId(), req.GetSourceVolumeId()
	for prefix, b := range c.backends {
		if !strings.HasPrefix(cmp.Or(id, source, prefix), prefix) {
			continue
		}
		some, err := b.listSnapshots(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, slices.DeleteFunc(some, func(s *snapshot) bool {
			return id != "" && s.GetSnapshotId() != id || source != "" && s.GetSourceVolumeId() != source
		})...)
	}
	all, next, err := page(all, (*snapshot).GetSnapshotId, req.GetStartingToken(), req.GetMaxEntries())
	resp := &spec.ListSnapshotsResponse{NextToken: next}
	for _, s := range all {
		resp.Entries = append(resp.Entries, &spec.ListSnapshotsResponse_Entry{Snapshot: s.Snapshot})
	}
	return resp, err
}

func (c *controller) GetSnapshot(ctx context.Context, req *spec.GetSnapshotRequest) (*spec.GetSnapshotResponse, error) {
	if err := required("snapshot ID", req.GetSnapshotId()); err != nil {
		return nil, err
	}
	found, err := c.ListSnapshots(ctx, &spec.ListSnapshotsRequest{SnapshotId: req.GetSnapshotId()})
	if err != nil {
		return nil, err
	}
	if len(found.GetEntries()) == 0 {
		return nil, noSnapshot(req.GetSnapshotId())
	}
	return &spec.GetSnapshotResponse{Snapshot: found.GetEntries()[0].GetSnapshot()}, nil
}

func noSnapshot(id string) error {
	return status.Errorf(codes.NotFound, "the snapshot %s does not exist", id)
}

// findSnapshot returns the snapshot with an ID among some.
func findSnapshot(all []*snapshot, id string) (*snapshot, error) {
	if i := slices.IndexFunc(all, func(s *snapshot) bool { return s.GetSnapshotId() == id }); i >= 0 {
		return all[i], nil
	}
	return nil, noSnapshot(id)
}
