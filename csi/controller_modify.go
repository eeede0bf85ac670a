package csi

import (
	"context"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ControllerExpandVolume never returns FailedPrecondition. The resizer would take it to mean that
// expansion is offline, and not retry while a pod uses the claim.
func (c *controller) ControllerExpandVolume(ctx context.Context, req *spec.ControllerExpandVolumeRequest) (*spec.ControllerExpandVolumeResponse, error) {
	to := req.GetCapacityRange()
	if to.GetRequiredBytes() == 0 && to.GetLimitBytes() == 0 {
		return nil, invalid("the request has no capacity range")
	}
	b, h, err := c.backendOf(req.GetVolumeId())
	if err != nil {
		return nil, recode(err, codes.FailedPrecondition, codes.InvalidArgument)
	}
	if use := req.GetVolumeCapability(); use != nil {
		if err := checkCapabilities(h.prefix, use); err != nil {
			return nil, err
		}
	}
	bytes, err := b.expand(ctx, h, to)
	if err != nil {
		return nil, recode(err, codes.FailedPrecondition, codes.Aborted)
	}
	if bytes < to.GetRequiredBytes() {
		return nil, stillModifying(h)
	}
	return &spec.ControllerExpandVolumeResponse{CapacityBytes: bytes, NodeExpansionRequired: h.prefix == blockPrefix}, nil
}

// ControllerModifyVolume changes nothing if the volume is as requested, because each modification
// counts against a daily limit.
func (c *controller) ControllerModifyVolume(ctx context.Context, req *spec.ControllerModifyVolumeRequest) (*spec.ControllerModifyVolumeResponse, error) {
	v, err := c.find(ctx, req.GetVolumeId())
	if err != nil {
		return nil, err
	}
	update, err := parseMutable(v.prefix, req.GetMutableParameters())
	if err != nil {
		return nil, err
	}
	var want parameters
	want.override(update)
	if want.mismatch(v.settings) == "" {
		return &spec.ControllerModifyVolumeResponse{}, nil
	}
	modified, err := c.api.UpdateVolume(ctx, v.name, update)
	if err != nil {
		return nil, err
	}
	if want.mismatch(blockVolume(v.name, modified).settings) != "" {
		return nil, stillModifying(v.handle)
	}
	return &spec.ControllerModifyVolumeResponse{}, nil
}

func stillModifying(h handle) error {
	return status.Errorf(codes.Aborted, "the modification of %s has begun, but is not in effect yet; this call will be retried", h)
}

// recode replaces one gRPC code of an error with another.
func recode(err error, from, to codes.Code) error {
	if status.Code(asStatus(err)) == from {
		return status.Error(to, messageOf(err))
	}
	return err
}
