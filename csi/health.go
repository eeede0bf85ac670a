package csi

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	spec "github.com/container-storage-interface/spec/lib/go/csi"

	"github.com/cairn-storage/cairn/client"
)

func healthEntry(t spec.VolumeHealthErrorType, reason, message string) []*spec.VolumeHealth_VolumeHealthEntry {
	return []*spec.VolumeHealth_VolumeHealthEntry{{Status: t, Reason: reason, Message: message}}
}

func (c *controller) ControllerGetVolumeHealth(ctx context.Context, req *spec.ControllerGetVolumeHealthRequest) (*spec.ControllerGetVolumeHealthResponse, error) {
	v, err := c.find(ctx, req.GetVolumeId())
	if err != nil {
		return nil, err
	}
	return &spec.ControllerGetVolumeHealthResponse{VolumeHealth: &spec.VolumeHealth{VolumeId: v.String(), HealthStatuses: v.health}}, nil
}

// ControllerListVolumeHealth lists the volumes that have a problem.
func (c *controller) ControllerListVolumeHealth(ctx context.Context, req *spec.ControllerListVolumeHealthRequest) (*spec.ControllerListVolumeHealthResponse, error) {
	all, err := c.volumes(ctx)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(v *volume) bool { return v.health == nil })
	all, next, err := page(all, (*volume).String, req.GetStartingToken(), req.GetMaxEntries())
	resp := &spec.ControllerListVolumeHealthResponse{NextToken: next}
	for _, v := range all {
		resp.Entries = append(resp.Entries, &spec.VolumeHealth{VolumeId: v.String(), HealthStatuses: v.health})
	}
	return resp, err
}

func (n *node) NodeGetStorageHealth(ctx context.Context, _ *spec.NodeGetStorageHealthRequest) (*spec.NodeGetStorageHealthResponse, error) {
	resp := &spec.NodeGetStorageHealthResponse{}
	if err := n.api.Ready(ctx); err != nil {
		resp.BackendHealth = []*spec.NodeGetStorageHealthResponse_StorageBackendHealth{
			{Status: spec.StorageHealthErrorType_STORAGE_UNREACHABLE, Reason: "NotReady", Message: err.Error()},
		}
	}
	return resp, nil
}

func (n *node) NodeGetVolumeHealth(ctx context.Context, req *spec.NodeGetVolumeHealthRequest) (*spec.NodeGetVolumeHealthResponse, error) {
	h, err := parseHandle(req.GetVolumeId())
	if err != nil {
		return nil, err
	}
	health := &spec.VolumeHealth{VolumeId: req.GetVolumeId()}
	if h.prefix == blockPrefix {
		health.HealthStatuses, err = n.blockHealth(ctx, h.name)
	} else if isDead(cmp.Or(req.GetVolumePublishPath(), req.GetStagingTargetPath())) {
		health.HealthStatuses = healthEntry(spec.VolumeHealthErrorType_INACCESSIBLE, "MountDied", "the mount's process has ended; delete the pods that use it here")
	}
	return &spec.NodeGetVolumeHealthResponse{VolumeHealth: health}, err
}

// blockHealth returns the problems of a staged block volume.
func (n *node) blockHealth(ctx context.Context, volume string) ([]*spec.VolumeHealth_VolumeHealthEntry, error) {
	m, err := (&turn{host: n.host}).mapping(ctx, volume)
	if err != nil {
		return nil, err
	}
	if m != nil && m.State != "connected" {
		return healthEntry(spec.VolumeHealthErrorType_INACCESSIBLE, "Disconnected", fmt.Sprintf("the state of %s is %s; see `cairn status`", m.Device, m.State)), nil
	}
	var r *client.Reservations
	r, err = n.api.GetReservations(ctx, volume)
	if err == nil && m != nil && !inUse(registrant(r, m.Host)) {
		return healthEntry(spec.VolumeHealthErrorType_INACCESSIBLE, "Fenced", "another node has taken the volume over; delete the pods that use it here"), nil
	}
	return nil, err
}
