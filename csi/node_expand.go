package csi

import (
	"cmp"
	"context"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/internal/retry"
)

func (n *node) NodeExpandVolume(ctx context.Context, req *spec.NodeExpandVolumeRequest) (*spec.NodeExpandVolumeResponse, error) {
	if err := required("volume path", req.GetVolumePath()); err != nil {
		return nil, err
	}
	resp := &spec.NodeExpandVolumeResponse{}
	err := n.inTurn(req.GetVolumeId(), func(t *turn, h handle) (err error) {
		resp.CapacityBytes, err = n.expand(ctx, t, h, req)
		return err
	})
	return resp, recode(err, codes.FailedPrecondition, codes.Internal) // the kubelet would not retry while the volume is in use
}

// expand returns the volume's new size.
func (n *node) expand(ctx context.Context, t *turn, h handle, req *spec.NodeExpandVolumeRequest) (int64, error) {
	c := req.GetVolumeCapability()
	dir := req.GetVolumePath()
	want := req.GetCapacityRange().GetRequiredBytes()
	if c != nil {
		if err := checkCapabilities(h.prefix, c); err != nil {
			return 0, err
		}
	}
	published, err := t.publishedAt(ctx, h, dir)
	if c.GetBlock() != nil { // nothing is mounted on its staging path
		err = ignoreNotFound(err)
	}
	if err != nil || h.prefix != blockPrefix { // a quota applies at once
		return want, err
	}
	v, err := blockBackend{n.api}.get(ctx, h)
	if err != nil {
		return 0, err
	}
	if v.bytes < want {
		return 0, status.Errorf(codes.OutOfRange, "the volume %s has only %d bytes; expand its claim first", h.name, v.bytes)
	}
	m, err := t.awaitSize(ctx, h.name, v.bytes)
	if err != nil {
		return 0, err
	}
	if published == nil || !isMountOf(published, m.Device) { // a raw device
		return m.Bytes, t.growViews(ctx, m.Device)
	}
	if isReadOnly(published) {
		dir = cmp.Or(req.GetStagingTargetPath(), dir)
	}
	return m.Bytes, t.grow(ctx, m.Device, dir)
}

// awaitSize waits until a device has followed its volume's growth.
func (t *turn) awaitSize(ctx context.Context, volume string, bytes int64) (*mapping, error) {
	for end := time.Now().Add(30 * time.Second); ; {
		m, err := t.mapping(ctx, volume)
		switch {
		case err != nil:
			return nil, err
		case m == nil:
			return nil, status.Errorf(codes.NotFound, "the volume %s is not staged on this node", volume)
		case m.Bytes >= bytes:
			return m, nil
		case time.Now().After(end):
			return nil, status.Errorf(codes.Unavailable, "%s still has %d bytes, and its state is %s; see /var/log/cairn/volume-%s.log on the node", m.Device, m.Bytes, m.State, volume)
		}
		if err := retry.Sleep(ctx, 250*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
