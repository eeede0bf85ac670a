package csi

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// CreateVolume ignores the requested topology: every zone reaches every volume.
func (c *controller) CreateVolume(ctx context.Context, req *spec.CreateVolumeRequest) (*spec.CreateVolumeResponse, error) {
	o, err := parseOrder(req)
	if err != nil {
		return nil, err
	}
	if err := c.checkNotElsewhere(ctx, o); err != nil {
		return nil, err
	}
	source := req.GetVolumeContentSource()
	v, err := c.backends[o.handle().prefix].create(ctx, o)
	if source == nil {
		err = missingFromClass(err)
	}
	if err != nil {
		return nil, err
	}
	if v.origin != o.origin() || !fits(v.bytes, o.capacity) {
		return nil, status.Errorf(codes.AlreadyExists, "%s exists with %d bytes, which is another size or source than requested", v, v.bytes)
	}
	if name := o.mismatch(v.settings); name != "" {
		return nil, status.Errorf(codes.AlreadyExists, "%s exists, but its parameter %s is not as requested", v, name)
	}
	return &spec.CreateVolumeResponse{Volume: &spec.Volume{VolumeId: v.String(), CapacityBytes: v.bytes, ContentSource: source}}, nil
}

// missingFromClass replaces NotFound, which would mean that the source is missing.
func missingFromClass(err error) error {
	if isNotFound(err) {
		return invalid("the StorageClass names something that does not exist: %s", messageOf(err))
	}
	return err
}

func parseOrder(req *spec.CreateVolumeRequest) (*order, error) {
	p, err := parseParameters(req.GetParameters())
	if err := cmp.Or(required("name", req.GetName()), err); err != nil {
		return nil, err
	}
	source := req.GetVolumeContentSource()
	o := &order{
		parameters: p, name: cairnName(req.GetName()), capacity: req.GetCapacityRange(),
		snapshot: source.GetSnapshot().GetSnapshotId(), clone: source.GetVolume().GetVolumeId(),
	}
	prefix := o.handle().prefix
	update, err := parseMutable(prefix, req.GetMutableParameters())
	if err := cmp.Or(err, checkCapabilities(prefix, req.GetVolumeCapabilities()...)); err != nil {
		return nil, err
	}
	o.override(update)
	if _, err := sizeWithin(o.capacity, 1, 0); err != nil {
		return nil, err
	}
	switch from := cmp.Or(o.snapshot, o.clone); {
	case source == nil, strings.HasPrefix(from, prefix):
		return o, nil
	case from == "":
		return nil, invalid("the request's source has no ID")
	case strings.HasPrefix(from, bucketPrefix):
		return nil, invalid("the bucket %s cannot be cloned; copy its objects into an empty claim", from)
	case strings.HasPrefix(from, blockPrefix), strings.HasPrefix(from, filesPrefix):
		return nil, invalid("the source %s does not suit a StorageClass of kind %s; use a class of the source's kind", from, p.kind)
	default:
		return nil, status.Errorf(codes.NotFound, "the source %q is not a volume or snapshot of Cairn", from)
	}
}

// handle returns the ID that the volume gets.
func (o *order) handle() handle {
	if o.kind == kindBlock {
		return handle{prefix: blockPrefix, name: o.name}
	}
	return handle{prefix: filesPrefix, name: cmp.Or(o.filesystem, o.name), share: o.name}
}

// claimName matches the names that Kubernetes gives to volumes.
var claimName = regexp.MustCompile(`^pvc-[0-9a-f-]{36}$`)

// checkNotElsewhere rejects a name that the driver has used for another kind or filesystem.
func (c *controller) checkNotElsewhere(ctx context.Context, o *order) error {
	filesystems, err := c.api.ListFilesystems(ctx)
	if err != nil && !outOfReach(err) {
		return err
	}
	places := []handle{{prefix: blockPrefix, name: o.name}}
	for _, f := range filesystems {
		ofAnotherClaim := f.Name != o.name && claimName.MatchString(f.Name) // there may be thousands
		if f.State == "available" && !ofAnotherClaim {
			places = append(places, handle{prefix: filesPrefix, name: f.Name, share: o.name})
		}
	}
	for _, h := range places {
		if h == o.handle() {
			continue
		}
		v, err := c.backends[h.prefix].get(ctx, h)
		switch {
		case outOfReach(err):
		case err != nil:
			return err
		case v.origin != "":
			return status.Errorf(codes.AlreadyExists, "%s exists, but its parameter kind or filesystem is not as requested", h)
		}
	}
	return nil
}

// outOfReach reports whether an error is about a place where the driver cannot have a volume.
func outOfReach(err error) bool { return isNotFound(err) || client.IsKind(err, client.KindDenied) }
