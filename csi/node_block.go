package csi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// mapping is a device as `cairn volume mapped --json` prints it.
type mapping struct {
	Name   string `json:"name"`
	Host   string `json:"host"`
	Device string `json:"device"`
	Driver string `json:"driver"`
	State  string `json:"state"`
	Bytes  int64  `json:"size_bytes"`
}

func (m *mapping) stopped() bool { return m.State == "stopped" }

// mapping returns a volume's device on this node, or nil.
func (t *turn) mapping(ctx context.Context, volume string) (*mapping, error) {
	out, err := t.run(ctx, nil, "cairn", "volume", "mapped", "--json")
	if err != nil {
		return nil, err
	}
	var all []*mapping
	if err := json.Unmarshal(out, &all); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(m *mapping) bool { return m.Name == volume }); i >= 0 {
		return all[i], nil
	}
	return nil, nil
}

func (n *node) stageBlock(ctx context.Context, t *turn, volume, dir string, c *spec.VolumeCapability) (source string, err error) {
	device, r, err := n.attach(ctx, t, volume, dir, c)
	if err != nil {
		return "", err
	}
	if c.GetBlock() != nil {
		if unfinished(r) { // it is about to get data
			err = n.setKey(ctx, volume, keyFormatting, keyInUse)
		}
		return device, err
	}
	m, err := mountAt(dir)
	if err != nil {
		return "", err
	}
	if m == nil {
		fsType, err := n.prepare(ctx, t, volume, device, cmp.Or(c.GetMount().GetFsType(), n.FSType), unfinished(r))
		if err == nil {
			err = os.MkdirAll(dir, 0o750)
		}
		if err != nil {
			return "", err
		}
		options := slices.Concat([]string{"defaults"}, formats[fsType].options, c.GetMount().GetMountFlags())
		if _, err := t.run(ctx, nil, "mount", "-t", fsType, "-o", strings.Join(options, ","), device, dir); err != nil {
			return "", err
		}
	}
	if slices.Contains(c.GetMount().GetMountFlags(), "ro") {
		return dir, nil
	}
	return dir, t.grow(ctx, device, dir) // a restored volume may be larger than its source
}

// attach reserves and maps a volume. It returns its device and its reservations.
func (n *node) attach(ctx context.Context, t *turn, volume, dir string, c *spec.VolumeCapability) (device string, r *client.Reservations, err error) {
	want := exclusive
	if multiNode(c) {
		want = shared
	}
	asked := time.Now()
	r, err = n.api.GetReservations(ctx, volume)
	if err != nil {
		return "", nil, err
	}
	m, err := t.mapping(ctx, volume)
	if err != nil {
		return "", nil, err
	}
	host := n.incarnation
	if m != nil {
		host = m.Host // an earlier release has mapped it by the node's name
	}
	held := r.Type == want && inUse(registrant(r, host))
	switch {
	case m == nil:
	case n.mappedByHand(m, r):
		return "", nil, status.Errorf(codes.FailedPrecondition, "the volume %s was mapped by hand on this node, at %s; run `cairn volume unmap %[1]s` there", volume, m.Device)
	case held && !m.stopped():
		return m.Device, r, nil
	case !held || m.Driver != "nbd": // only an NBD device can be resumed
		// The kernel's cache of the device is out of date, and must be gone before this node may write.
		if err := t.detach(ctx, volume, dir, m); err != nil {
			return "", nil, status.Errorf(codes.FailedPrecondition, "this node has lost the volume %s, and its old device is still in use; delete the pods that use it here: %s", volume, messageOf(err))
		}
	}
	v, err := blockBackend{n.api}.lookUp(ctx, volume)
	if err != nil {
		return "", nil, err
	}
	flags, err := n.mapFlags(ctx, volume, v)
	if err != nil {
		return "", nil, err
	}
	if !held {
		if err := checkNoOtherUser(v, r); err != nil {
			return "", nil, err
		}
		host = n.incarnation
		r, err = n.reserve(ctx, volume, want, r, asked)
		if err != nil {
			return "", nil, err
		}
	}
	if c.GetBlock() != nil && readerOnly(c) {
		flags = append(flags, "--read-only")
	}
	out, err := t.run(ctx, nil, "cairn", append([]string{"volume", "map", volume + ":" + host, "--json"}, flags...)...)
	if err == nil {
		err = json.Unmarshal(out, &m)
	}
	if err != nil {
		return "", nil, err
	}
	return m.Device, r, nil
}

// mappedByHand reports whether a device on this node is not the driver's. Release 0.2.0 maps by the
// node's name as people do, but never while that name is idle.
func (n *node) mappedByHand(m *mapping, r *client.Reservations) bool {
	if IsIncarnation(m.Host) {
		return false
	}
	h := registrant(r, m.Host)
	return m.Host != n.ID || r.Type == "" || h.Holds && stateOf(h) != keyInUseByName
}

// unstageBlock unmaps a volume and gives it up. A device that is not the driver's stays.
func (n *node) unstageBlock(ctx context.Context, t *turn, volume, dir string) error {
	m, err := t.mapping(ctx, volume)
	if err != nil {
		return err
	}
	host := n.incarnation
	if m != nil && !IsIncarnation(m.Host) {
		r, err := n.api.GetReservations(ctx, volume)
		if ignoreNotFound(err) != nil {
			return err
		}
		if err == nil && n.mappedByHand(m, r) {
			return n.release(ctx, volume, host)
		}
	}
	if m != nil {
		host = m.Host
	}
	if err := t.detach(ctx, volume, dir, m); err != nil {
		return err
	}
	return n.release(ctx, volume, host)
}

// mapFlags returns how `cairn volume map` reaches a volume.
func (n *node) mapFlags(ctx context.Context, volume string, v *client.Volume) (flags []string, err error) {
	u, err := url.Parse(v.NBD)
	if err != nil || v.NBD == "" {
		return nil, status.Errorf(codes.FailedPrecondition, "the volume %s is not served over NBD; its state is %s, and the nodes need the settings nbd and nbd_tls", volume, v.State)
	}
	nodes, fallback, err := n.route(ctx, v.NBDByZone, u.Host)
	if err != nil {
		return nil, err
	}
	flags = []string{"--node", strings.Join(append(nodes, fallback...), ",")}
	if u.Scheme == "nbds" {
		return append(flags, "--certificates", n.certificate.dir), n.certificate.ensure(ctx)
	}
	return flags, nil
}

// detach unmounts and unmaps a volume, whose device m may be nil. It fails while that is in use.
func (t *turn) detach(ctx context.Context, volume, dir string, m *mapping) error {
	if m != nil {
		// The bind mount of a device's file does not keep it busy, and would lead to the next
		// volume that gets its number.
		raw, err := bindsOf(m.Device, true)
		if err != nil {
			return err
		}
		mounted, err := bindsOf(dir, false)
		if err != nil {
			return err
		}
		if all := append(raw, mounted...); len(all) > 0 {
			return status.Errorf(codes.FailedPrecondition, "the volume %s is still published at %s", volume, all[0].Mountpoint)
		}
	}
	if err := t.unmount(ctx, dir); err != nil {
		return err
	}
	_, err := t.run(ctx, nil, "cairn", "volume", "unmap", volume)
	return ignoreNotFound(err)
}

func (n *node) NodeExpandVolume(ctx context.Context, req *spec.NodeExpandVolumeRequest) (*spec.NodeExpandVolumeResponse, error) {
	if err := required("volume path", req.GetVolumePath()); err != nil {
		return nil, err
	}
	resp := &spec.NodeExpandVolumeResponse{CapacityBytes: req.GetCapacityRange().GetRequiredBytes()}
	return resp, n.inTurn(req.GetVolumeId(), func(t *turn, h handle) error {
		published, err := publishedAt(req.GetVolumePath())
		if h.prefix != blockPrefix { // the quota applies at once
			return err
		}
		m, err := t.awaitSize(ctx, h.name, resp.GetCapacityBytes())
		if err != nil {
			return err
		}
		resp.CapacityBytes = m.Bytes
		if published == nil || formats[published.FSType] == nil { // a raw device
			return nil
		}
		dir := req.GetVolumePath()
		if isReadOnly(published) {
			dir = cmp.Or(req.GetStagingTargetPath(), dir)
		}
		return t.grow(ctx, m.Device, dir)
	})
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
		if err := sleep(ctx, 250*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
