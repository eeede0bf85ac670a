package csi

import (
	"context"
	"os"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// publishedAt returns a volume's mount on a path, which must exist.
func (t *turn) publishedAt(ctx context.Context, h handle, path string) (*mountinfo.Info, error) {
	m, err := mountAt(path)
	if err != nil {
		return nil, err
	}
	found := m != nil && strings.HasPrefix(m.FSType, "fuse")
	if m != nil && h.prefix == blockPrefix {
		found, err = t.leadsTo(ctx, m, h.name)
	}
	if err == nil && !found {
		return nil, status.Errorf(codes.NotFound, "the volume %s is not mounted on %s", h, path)
	}
	return m, err
}

// leadsTo reports whether a mount is of a block volume's filesystem or device.
func (t *turn) leadsTo(ctx context.Context, m *mountinfo.Info, volume string) (bool, error) {
	mapped, err := t.mapping(ctx, volume)
	if mapped == nil {
		return false, err
	}
	raw, err := rawBindsOf(mapped.Device)
	return isMountOf(m, mapped.Device) || containsMount(raw, m), err
}

func (n *node) NodeGetVolumeStats(ctx context.Context, req *spec.NodeGetVolumeStatsRequest) (*spec.NodeGetVolumeStatsResponse, error) {
	path := req.GetVolumePath()
	if err := required("volume ID", req.GetVolumeId(), "volume path", path); err != nil {
		return nil, err
	}
	h, err := parseHandle(req.GetVolumeId())
	if err != nil {
		return nil, err
	}
	if _, err := (&turn{host: n.host}).publishedAt(ctx, h, path); err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		bytes, err := deviceSize(path)
		return &spec.NodeGetVolumeStatsResponse{Usage: []*spec.VolumeUsage{{Unit: spec.VolumeUsage_BYTES, Total: bytes}}}, err
	}
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return nil, &os.PathError{Op: "statfs", Path: path, Err: err}
	}
	unit := int64(st.Frsize)
	return &spec.NodeGetVolumeStatsResponse{Usage: []*spec.VolumeUsage{
		{Unit: spec.VolumeUsage_BYTES, Total: int64(st.Blocks) * unit, Used: int64(st.Blocks-st.Bfree) * unit, Available: int64(st.Bavail) * unit},
		{Unit: spec.VolumeUsage_INODES, Total: int64(st.Files), Used: int64(st.Files - st.Ffree), Available: int64(st.Ffree)},
	}}, nil
}

func deviceSize(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.Seek(0, unix.SEEK_END)
}
