package csi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// backend manages one kind of storage. Its methods are idempotent.
type backend interface {
	// create returns the volume of that name if there is one, whatever it is like.
	create(ctx context.Context, o *order) (*volume, error)
	get(ctx context.Context, h handle) (*volume, error)
	list(ctx context.Context) ([]*volume, error)
	expand(ctx context.Context, h handle, to *spec.CapacityRange) (bytes int64, err error)
	remove(ctx context.Context, h handle) error

	takeSnapshot(ctx context.Context, of *volume, name string) (*snapshot, error)
	listSnapshots(ctx context.Context) ([]*snapshot, error)
	removeSnapshot(ctx context.Context, id string) error
}

// order is a valid request for a volume.
type order struct {
	parameters
	name     string
	capacity *spec.CapacityRange
	// At most one of these is set, to an ID with the backend's prefix.
	snapshot, clone string
}

// origin is stored with a volume, to tell a retry from another request with the same name.
func (o *order) origin() string { return cmp.Or(o.snapshot, o.clone, "empty") }

type volume struct {
	handle
	bytes    int64
	origin   string     // empty if the driver did not create it
	settings parameters // of files, only create returns them
	health   []*spec.VolumeHealth_VolumeHealthEntry
}

type controller struct {
	spec.UnimplementedControllerServer
	api      *client.Client
	backends map[string]backend // by the prefix of their IDs
}

func newController(api *client.Client) *controller {
	return &controller{api: api, backends: map[string]backend{blockPrefix: blockBackend{api}, filesPrefix: filesBackend{api}}}
}

// backendOf returns the backend that manages a volume.
func (c *controller) backendOf(id string) (backend, handle, error) {
	h, err := parseHandle(id)
	if err == nil && h.prefix != blockPrefix && h.share == "" {
		err = status.Errorf(codes.FailedPrecondition, "the driver only mounts %s; manage it with the cairn command", id)
	}
	return c.backends[h.prefix], h, err
}

func (*controller) ControllerGetCapabilities(context.Context, *spec.ControllerGetCapabilitiesRequest) (*spec.ControllerGetCapabilitiesResponse, error) {
	resp := &spec.ControllerGetCapabilitiesResponse{}
	for _, t := range []spec.ControllerServiceCapability_RPC_Type{
		spec.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME, spec.ControllerServiceCapability_RPC_LIST_VOLUMES,
		spec.ControllerServiceCapability_RPC_CREATE_DELETE_SNAPSHOT, spec.ControllerServiceCapability_RPC_LIST_SNAPSHOTS,
		spec.ControllerServiceCapability_RPC_CLONE_VOLUME, spec.ControllerServiceCapability_RPC_EXPAND_VOLUME,
		spec.ControllerServiceCapability_RPC_GET_CAPACITY, spec.ControllerServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER,
		spec.ControllerServiceCapability_RPC_GET_VOLUME_HEALTH, spec.ControllerServiceCapability_RPC_LIST_VOLUME_HEALTH,
		spec.ControllerServiceCapability_RPC_GET_SNAPSHOT, spec.ControllerServiceCapability_RPC_MODIFY_VOLUME,
	} {
		rpc := &spec.ControllerServiceCapability_Rpc{Rpc: &spec.ControllerServiceCapability_RPC{Type: t}}
		resp.Capabilities = append(resp.Capabilities, &spec.ControllerServiceCapability{Type: rpc})
	}
	return resp, nil
}

func (c *controller) DeleteVolume(ctx context.Context, req *spec.DeleteVolumeRequest) (*spec.DeleteVolumeResponse, error) {
	b, h, err := c.backendOf(req.GetVolumeId())
	if err == nil {
		err = b.remove(ctx, h)
	}
	return &spec.DeleteVolumeResponse{}, ignoreNotFound(err)
}

// find returns any volume that the driver can attach.
func (c *controller) find(ctx context.Context, id string) (*volume, error) {
	h, err := parseHandle(id)
	if err != nil || h.prefix == bucketPrefix { // only the key of a bucket's user can see it
		return &volume{handle: h}, err
	}
	return c.backends[h.prefix].get(ctx, h)
}

func (c *controller) ValidateVolumeCapabilities(ctx context.Context, req *spec.ValidateVolumeCapabilitiesRequest) (*spec.ValidateVolumeCapabilitiesResponse, error) {
	if len(req.GetVolumeCapabilities()) == 0 {
		return nil, invalid("the request has no volume capability")
	}
	v, err := c.find(ctx, req.GetVolumeId())
	if err != nil {
		return nil, err
	}
	_, err = parseMutable(v.prefix, req.GetMutableParameters())
	if err := cmp.Or(err, checkCapabilities(v.prefix, req.GetVolumeCapabilities()...)); err != nil {
		return &spec.ValidateVolumeCapabilitiesResponse{Message: messageOf(err)}, nil
	}
	confirmed := &spec.ValidateVolumeCapabilitiesResponse_Confirmed{VolumeCapabilities: req.GetVolumeCapabilities()}
	return &spec.ValidateVolumeCapabilitiesResponse{Confirmed: confirmed}, nil
}

// GetCapacity reports free space. Volumes are thin, so it does not limit their sizes.
func (c *controller) GetCapacity(ctx context.Context, _ *spec.GetCapacityRequest) (*spec.GetCapacityResponse, error) {
	s, err := c.api.RecentStatus(ctx)
	if err != nil {
		return nil, err
	}
	return &spec.GetCapacityResponse{AvailableCapacity: int64(s.Capacity.Usable)}, nil
}

// volumes returns the volumes that the driver has created.
func (c *controller) volumes(ctx context.Context) (all []*volume, err error) {
	for _, b := range c.backends {
		some, err := b.list(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

func (c *controller) ListVolumes(ctx context.Context, req *spec.ListVolumesRequest) (*spec.ListVolumesResponse, error) {
	all, err := c.volumes(ctx)
	if err != nil {
		return nil, err
	}
	all, next, err := page(all, (*volume).String, req.GetStartingToken(), req.GetMaxEntries())
	resp := &spec.ListVolumesResponse{NextToken: next}
	for _, v := range all {
		resp.Entries = append(resp.Entries, &spec.ListVolumesResponse_Entry{Volume: &spec.Volume{VolumeId: v.String(), CapacityBytes: v.bytes}})
	}
	return resp, err
}

// page returns a page of a listing in the order of IDs. A token is the ID at which a page starts.
func page[T any](all []T, id func(T) string, token string, size int32) (entries []T, next string, err error) {
	if size < 0 {
		return nil, "", invalid("max_entries is negative")
	}
	if token != "" && !strings.HasPrefix(token, blockPrefix) && !strings.HasPrefix(token, filesPrefix) {
		return nil, "", status.Errorf(codes.Aborted, "%q is not a token of this driver; start the listing again", token)
	}
	all = slices.DeleteFunc(all, func(x T) bool { return id(x) < token })
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(id(a), id(b)) })
	if size > 0 && len(all) > int(size) {
		return all[:size], id(all[size]), nil
	}
	return all, "", nil
}
