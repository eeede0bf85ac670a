package csi

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cairn-storage/cairn/client"
)

// The tags of volumes and snapshots that the driver created.
const (
	originTag     = Name + "/origin"
	iopsPerGiBTag = Name + "/iops-per-gib"
	keyTag        = Name + "/key" // a digest of the parameter, which may be an alias
	claimTag      = "kubernetes.io/created-for/pvc/name"
	namespaceTag  = "kubernetes.io/created-for/pvc/namespace"
)

// inRecycleBin is the state of what a retention rule keeps after its deletion.
const inRecycleBin = "recoverable"

type blockBackend struct{ api *client.Client }

func blockVolume(name string, v *client.Volume) *volume {
	x := &volume{handle: handle{prefix: blockPrefix, name: name}, bytes: int64(v.SizeGiB) * gib, origin: v.Tags[originTag]}
	x.settings = parameters{volumeType: v.Type, iops: uint32(v.IOPS), iopsPerGiB: iopsPerGiBOf(v), throughput: uint32(v.ThroughputMiB), encrypted: v.Key != ""}
	switch {
	case v.State == "error":
		x.health = healthEntry(spec.VolumeHealthErrorType_INACCESSIBLE, "CopyFailed", v.Problem)
	case v.Impaired:
		x.health = healthEntry(spec.VolumeHealthErrorType_DATA_LOSS, "Impaired",
			"writes may have been lost; check the data, then run `aws ec2 enable-volume-io --volume-id "+v.ID+"`")
	}
	return x
}

func (b blockBackend) lookUp(ctx context.Context, name string) (*client.Volume, error) {
	v, err := b.api.GetVolume(ctx, name)
	if err == nil && v.State == inRecycleBin {
		err = status.Errorf(codes.NotFound, "the volume %s is in the recycle bin; `cairn volume restore` brings it back", name)
	}
	return v, err
}

func (b blockBackend) get(ctx context.Context, h handle) (*volume, error) {
	v, err := b.lookUp(ctx, h.name)
	if err != nil {
		return nil, err
	}
	return blockVolume(h.name, v), nil
}

func (b blockBackend) list(ctx context.Context) (out []*volume, err error) {
	all, err := b.api.ListVolumes(ctx)
	for i, v := range all {
		if v.Tags[originTag] != "" && v.State != inRecycleBin {
			out = append(out, blockVolume(cmp.Or(v.Name, v.ID), &all[i]))
		}
	}
	return out, err
}

func (b blockBackend) create(ctx context.Context, o *order) (*volume, error) {
	v, err := b.api.GetVolume(ctx, o.name)
	if isNotFound(err) {
		v, err = b.createAnew(ctx, o)
	}
	switch {
	case err != nil:
		return nil, err
	case v.State == inRecycleBin:
		return nil, status.Errorf(codes.AlreadyExists, "the volume %s exists in the recycle bin; `cairn volume restore` brings it back", o.name)
	case v.State == "creating":
		return nil, status.Errorf(codes.Aborted, "the volume %s is being copied from its source: %d%% done", o.name, v.Progress)
	case v.State == "error" && v.Tags[originTag] == o.origin(): // the next attempt starts over
		return nil, cmp.Or(b.api.DeleteVolume(ctx, v.ID, client.DeleteVolumeOptions{}), status.Errorf(codes.Internal, "copy the source of %s: %s", o.name, v.Problem))
	case o.key != "" && o.key != v.Key && v.Tags[keyTag] != "" && v.Tags[keyTag] != digest(o.key):
		return nil, status.Errorf(codes.AlreadyExists, "the volume %s exists, but its parameter key is not as requested", o.name)
	}
	return blockVolume(o.name, v), nil
}

func (b blockBackend) createAnew(ctx context.Context, o *order) (*client.Volume, error) {
	least, inherited, err := b.source(ctx, o)
	if err != nil {
		return nil, err
	}
	size, err := blockSize(o.capacity, least)
	if err != nil {
		return nil, err
	}
	typeName := cmp.Or(o.volumeType, inherited, defaultType)
	if err := checkSize(typeName, size); err != nil {
		return nil, err
	}
	req := client.CreateVolumeRequest{
		Name: o.name, SizeGiB: size, Type: o.volumeType, IOPS: o.iops, ThroughputMiB: o.throughput, Encrypted: o.encrypted, Key: o.key,
		From: strings.TrimPrefix(cmp.Or(o.snapshot, o.clone), blockPrefix), Tags: map[string]string{originTag: o.origin()},
		Token: Name,
	}
	if o.claim != "" {
		req.Tags[claimTag], req.Tags[namespaceTag] = o.claim, o.namespace
	}
	if o.encrypted {
		req.Tags[keyTag] = digest(o.key)
	}
	if o.iopsPerGiB != 0 {
		req.IOPS = scaledIOPS(typeName, size, o.iopsPerGiB)
		if req.IOPS == 0 {
			return nil, invalid("the type %s takes no iopsPerGB; use gp3, io1 or io2", typeName)
		}
		req.Tags[iopsPerGiBTag] = strconv.FormatUint(uint64(o.iopsPerGiB), 10)
	}
	v, err := b.api.CreateVolume(ctx, req)
	if o.key != "" {
		err = missingFromClass(err)
	}
	return v, raced(err)
}

func blockSize(r *spec.CapacityRange, least int64) (sizeGiB uint32, err error) {
	const largest = 64 << 40
	size, err := sizeWithin(r, gib, least)
	if err == nil && size > largest {
		err = status.Errorf(codes.OutOfRange, "a block volume has at most 64 TiB; %d GiB were requested", size/gib)
	}
	return uint32(size / gib), err
}

// source returns the size of a new volume's source, and the type that a clone inherits.
func (b blockBackend) source(ctx context.Context, o *order) (bytes int64, typeName string, err error) {
	switch {
	case o.clone != "":
		h, err := parseHandle(o.clone)
		if err != nil {
			return 0, "", err
		}
		v, err := b.get(ctx, h)
		if err != nil {
			return 0, "", err
		}
		return v.bytes, v.settings.volumeType, nil
	case o.snapshot != "":
		s, err := b.findSnapshot(ctx, o.snapshot)
		if err != nil {
			return 0, "", err
		}
		if s.problem != "" {
			return 0, "", invalid("the snapshot %s failed: %s; use another source", o.snapshot, s.problem)
		}
		return s.GetSizeBytes(), "", nil
	}
	return 0, "", nil
}

func (b blockBackend) expand(ctx context.Context, h handle, to *spec.CapacityRange) (int64, error) {
	size, err := blockSize(to, 0)
	if err != nil {
		return 0, err
	}
	v, err := b.lookUp(ctx, h.name)
	if err == nil && v.SizeGiB < size {
		if err := checkSize(v.Type, size); err != nil {
			return 0, err
		}
		v, err = b.api.UpdateVolume(ctx, v.ID, client.VolumeUpdate{SizeGiB: size, IOPS: grownIOPS(v, size)})
	}
	if err != nil {
		return 0, err
	}
	return int64(v.SizeGiB) * gib, nil
}

// remove disregards the connections of fenced nodes, which may stay for long.
func (b blockBackend) remove(ctx context.Context, h handle) error {
	v, err := b.lookUp(ctx, h.name)
	if err != nil {
		return err
	}
	r, err := b.api.GetReservations(ctx, v.ID)
	if err != nil {
		return err
	}
	if err := checkDeletable(ctx, b.api, v, r); err != nil {
		return err
	}
	unused := r.Type != "" && !slices.ContainsFunc(r.Hosts, inUse)
	return b.api.DeleteVolume(ctx, v.ID, client.DeleteVolumeOptions{Force: unused})
}

func blockSnapshot(s *client.Snapshot) *snapshot {
	x := &snapshot{problem: s.Problem, Snapshot: &spec.Snapshot{
		SnapshotId: blockPrefix + s.ID, SourceVolumeId: cmp.Or(s.Tags[originTag], blockPrefix+cmp.Or(s.VolumeName, s.Volume)),
		SizeBytes: int64(s.SizeGiB) * gib, CreationTime: timestamppb.New(s.Created), ReadyToUse: s.State == "completed",
	}}
	if s.Tags[originTag] != "" {
		x.name = s.Name
	}
	return x
}

func (b blockBackend) takeSnapshot(ctx context.Context, of *volume, name string) (*snapshot, error) {
	s, err := b.api.CreateSnapshot(ctx, of.name, client.CreateSnapshotRequest{Name: name, Tags: map[string]string{originTag: of.String()}})
	if client.IsKind(err, client.KindExists) {
		return nil, cmp.Or(b.checkSnapshotName(ctx, of, name), raced(err))
	}
	if err != nil {
		return nil, raced(err)
	}
	return blockSnapshot(s), nil
}

// checkSnapshotName rejects a name that is held by a snapshot which a retry would not return.
func (b blockBackend) checkSnapshotName(ctx context.Context, of *volume, name string) error {
	all, err := b.api.ListSnapshots(ctx, of.name)
	for _, s := range all {
		if s.Name == name && (s.State == inRecycleBin || s.Tags[originTag] == "") {
			return status.Errorf(codes.AlreadyExists, "the snapshot %s exists in the recycle bin, or the driver did not take it; use another name", name)
		}
	}
	return err
}

// listSnapshots includes those of schedules and commands, so that claims can be restored from them.
func (b blockBackend) listSnapshots(ctx context.Context) (out []*snapshot, err error) {
	all, err := b.api.ListSnapshots(ctx, "")
	for i := range all {
		if all[i].State != inRecycleBin {
			out = append(out, blockSnapshot(&all[i]))
		}
	}
	return out, err
}

func (b blockBackend) findSnapshot(ctx context.Context, id string) (*snapshot, error) {
	all, err := b.listSnapshots(ctx)
	if err != nil {
		return nil, err
	}
	return findSnapshot(all, id)
}

func (b blockBackend) removeSnapshot(ctx context.Context, id string) error {
	if _, err := b.findSnapshot(ctx, id); err != nil {
		return err
	}
	return b.api.DeleteSnapshot(ctx, strings.TrimPrefix(id, blockPrefix), client.DeleteSnapshotOptions{})
}
