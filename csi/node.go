package csi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

type node struct {
	spec.UnimplementedNodeServer
	NodeConfig
	api         *client.Client
	log         *slog.Logger
	host        *host
	certificate *certificate
	incarnation string // its name in reservations
}

func newNode(cfg Config) (n *node, err error) {
	if formats[cfg.Node.FSType] == nil {
		return nil, fmt.Errorf("the filesystem type %q is not supported; use ext4 or xfs", cfg.Node.FSType)
	}
	dir := filepath.Dir(cfg.Socket)
	n = &node{NodeConfig: *cfg.Node, api: cfg.API, log: cfg.Logger, certificate: &certificate{api: cfg.API, dir: dir}}
	n.host, err = newHost(dir, n.Host)
	if err != nil {
		return nil, err
	}
	n.incarnation, err = newIncarnation(n.ID, dir)
	if err != nil {
		return nil, err
	}
	// A node with a full disk evicts pods, and needs the driver to unmount their volumes.
	for path, err := range map[string]error{n.host.binary(): n.host.install(), n.keyFile(): writeKey(n.keyFile(), n.Key)} {
		if _, missing := os.Stat(path); err != nil && missing != nil {
			return nil, err
		} else if err != nil {
			n.log.Warn("cannot replace a file; using the old one until the driver restarts", "file", path, "err", err)
		}
	}
	return n, nil
}

func (n *node) keyFile() string { return filepath.Join(n.host.dir, "credentials") }

// NodeGetInfo reports no topology. Every node reaches every volume, and the kubelet rejects a
// driver whose zone has changed.
func (n *node) NodeGetInfo(context.Context, *spec.NodeGetInfoRequest) (*spec.NodeGetInfoResponse, error) {
	return &spec.NodeGetInfoResponse{NodeId: n.ID}, nil
}

func (*node) NodeGetCapabilities(context.Context, *spec.NodeGetCapabilitiesRequest) (*spec.NodeGetCapabilitiesResponse, error) {
	resp := &spec.NodeGetCapabilitiesResponse{}
	for _, t := range []spec.NodeServiceCapability_RPC_Type{
		spec.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME, spec.NodeServiceCapability_RPC_EXPAND_VOLUME, spec.NodeServiceCapability_RPC_GET_VOLUME_STATS,
		spec.NodeServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER, spec.NodeServiceCapability_RPC_GET_VOLUME_HEALTH,
		spec.NodeServiceCapability_RPC_GET_STORAGE_HEALTH, spec.NodeServiceCapability_RPC_VOLUME_MOUNT_GROUP,
	} {
		rpc := &spec.NodeServiceCapability_Rpc{Rpc: &spec.NodeServiceCapability_RPC{Type: t}}
		resp.Capabilities = append(resp.Capabilities, &spec.NodeServiceCapability{Type: rpc})
	}
	return resp, nil
}

// inTurn runs do with the right to change a volume.
func (n *node) inTurn(id string, do func(*turn, handle) error) error {
	h, err := parseHandle(id)
	if err != nil {
		return err
	}
	t, err := n.host.takeTurn(id)
	if err != nil {
		return err
	}
	defer t.end()
	return do(t, h)
}

// stage makes a volume ready on this node, and returns the directory or device that pods get.
func (n *node) stage(ctx context.Context, t *turn, h handle, dir string, c *spec.VolumeCapability, secrets map[string]string) (source string, err error) {
	if err := checkCapabilities(h.prefix, c); err != nil {
		return "", status.Error(codes.FailedPrecondition, messageOf(err))
	}
	if h.prefix == blockPrefix {
		return n.stageBlock(ctx, t, h.name, dir, c)
	}
	return dir, n.stageFiles(ctx, t, h, dir, c, secrets)
}

func (n *node) NodeStageVolume(ctx context.Context, req *spec.NodeStageVolumeRequest) (*spec.NodeStageVolumeResponse, error) {
	if err := cmp.Or(required("staging path", req.GetStagingTargetPath()), checkPresent(req.GetVolumeCapability())); err != nil {
		return nil, err
	}
	return &spec.NodeStageVolumeResponse{}, n.inTurn(req.GetVolumeId(), func(t *turn, h handle) error {
		_, err := n.stage(ctx, t, h, req.GetStagingTargetPath(), req.GetVolumeCapability(), req.GetSecrets())
		switch code := status.Code(asStatus(err)); {
		case code == codes.OK, code == codes.Unavailable:
			return err
		case code == codes.AlreadyExists, checkCapabilities(h.prefix, req.GetVolumeCapability()) != nil:
			return err // what is staged belongs to another request
		}
		// After most errors the kubelet assumes that nothing is staged, and never unstages.
		published, failed := t.isPublished(ctx, h, req.GetStagingTargetPath())
		if failed == nil && !published {
			failed = n.unstage(ctx, t, h, req.GetStagingTargetPath())
		}
		if failed != nil {
			return status.Errorf(codes.Unavailable, "%s; and cleaning up: %s", messageOf(err), messageOf(failed))
		}
		return err
	})
}

// isPublished reports whether a pod on this node has a volume.
func (t *turn) isPublished(ctx context.Context, h handle, dir string) (bool, error) {
	binds, err := bindsOf(dir, false)
	if len(binds) > 0 || err != nil || h.prefix != blockPrefix {
		return len(binds) > 0, err
	}
	m, err := t.mapping(ctx, h.name)
	if m == nil {
		return false, err
	}
	binds, err = rawBindsOf(m.Device)
	return len(binds) > 0, err
}

func checkPresent(c *spec.VolumeCapability) error {
	if c.GetAccessType() == nil || c.GetAccessMode().GetMode() == spec.VolumeCapability_AccessMode_UNKNOWN {
		return invalid("the request has no volume capability with an access type and an access mode")
	}
	return nil
}

func (n *node) unstage(ctx context.Context, t *turn, h handle, dir string) error {
	if h.prefix != blockPrefix {
		return n.unstageFiles(ctx, t, dir)
	}
	return n.unstageBlock(ctx, t, h.name, dir)
}

func (n *node) NodeUnstageVolume(ctx context.Context, req *spec.NodeUnstageVolumeRequest) (*spec.NodeUnstageVolumeResponse, error) {
	if err := required("staging path", req.GetStagingTargetPath()); err != nil {
		return nil, err
	}
	err := n.inTurn(req.GetVolumeId(), func(t *turn, h handle) error { return n.unstage(ctx, t, h, req.GetStagingTargetPath()) })
	return &spec.NodeUnstageVolumeResponse{}, ignoreNotFound(err)
}

// NodePublishVolume stages the volume again if it must. The kubelet does not know when this node
// was fenced, or a mount has died.
func (n *node) NodePublishVolume(ctx context.Context, req *spec.NodePublishVolumeRequest) (*spec.NodePublishVolumeResponse, error) {
	c := req.GetVolumeCapability()
	if err := cmp.Or(required("volume ID", req.GetVolumeId(), "target path", req.GetTargetPath()), checkPresent(c)); err != nil {
		return nil, err
	}
	if req.GetStagingTargetPath() == "" {
		return nil, status.Error(codes.FailedPrecondition, "the request has no staging path")
	}
	gid, err := mountGroup(c)
	if err != nil {
		return nil, err
	}
	readOnly := req.GetReadonly() || readerOnly(c)
	return &spec.NodePublishVolumeResponse{}, n.inTurn(req.GetVolumeId(), func(t *turn, h handle) error {
		source, err := n.stage(ctx, t, h, req.GetStagingTargetPath(), c, nil)
		if err != nil {
			return err
		}
		done, err := checkTarget(source, req.GetTargetPath(), c, readOnly)
		if err != nil {
			return err
		}
		if gid >= 0 && h.prefix != bucketPrefix && !readOnly {
			if err := shareWithGroup(source, gid); err != nil {
				return fmt.Errorf("give the volume to the group %d: %w", gid, err)
			}
		}
		if done {
			return nil
		}
		return t.publish(ctx, source, req.GetTargetPath(), c.GetBlock() != nil, readOnly)
	})
}

// checkTarget fails if a volume cannot be published at target, and reports whether it is already.
func checkTarget(source, target string, c *spec.VolumeCapability, readOnly bool) (done bool, err error) {
	binds, err := bindsOf(source, false)
	if c.GetBlock() != nil {
		binds, err = rawBindsOf(source)
	}
	if err != nil {
		return false, err
	}
	m, err := mountAt(target)
	switch {
	case err != nil:
		return false, err
	case m != nil && containsMount(binds, m):
		if isReadOnly(m) != readOnly && !slices.Contains(c.GetMount().GetMountFlags(), "ro") {
			return false, status.Errorf(codes.AlreadyExists, "the volume is already published at %s with another read-only setting", target)
		}
		return true, nil
	case len(binds) > 0 && c.GetAccessMode().GetMode() == spec.VolumeCapability_AccessMode_SINGLE_NODE_SINGLE_WRITER:
		return false, status.Errorf(codes.FailedPrecondition, "the volume is ReadWriteOncePod, and is in use at %s", binds[0].Mountpoint)
	}
	return false, nil
}

func (t *turn) publish(ctx context.Context, source, target string, raw, readOnly bool) (err error) {
	if raw && readOnly && sysfsValue(source, "ro") != "1" {
		source, err = t.view(ctx, source)
		if err != nil {
			return err
		}
	}
	if err := t.unmount(ctx, target); err != nil { // what an earlier staging has left
		return err
	}
	if raw {
		var f *os.File
		f, err = os.OpenFile(target, os.O_CREATE, 0o600)
		if err == nil {
			err = f.Close()
		}
	} else {
		err = os.MkdirAll(target, 0o750)
	}
	if err != nil {
		return err
	}
	options := "bind"
	if readOnly {
		options = "bind,ro"
	}
	_, err = t.run(ctx, nil, "mount", "-o", options, source, target)
	return err
}

func (n *node) NodeUnpublishVolume(ctx context.Context, req *spec.NodeUnpublishVolumeRequest) (*spec.NodeUnpublishVolumeResponse, error) {
	if err := required("target path", req.GetTargetPath()); err != nil {
		return nil, err
	}
	err := n.inTurn(req.GetVolumeId(), func(t *turn, _ handle) error {
		if err := t.unmount(ctx, req.GetTargetPath()); err != nil {
			return err
		}
		if err := os.Remove(req.GetTargetPath()); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
	return &spec.NodeUnpublishVolumeResponse{}, ignoreNotFound(err)
}
