package csi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"os"
	"slices"
	"strings"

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

	ReadOnly bool   `json:"read_only"`
	Identity string `json:"identity"` // begins with the volume's ID and "/"
}

func (m *mapping) stopped() bool { return m.State == "stopped" }

func (m *mapping) volumeID() string {
	id, _, _ := strings.Cut(m.Identity, "/")
	return id
}

// mapping returns a volume's device on this node, or nil.
func (t *turn) mapping(ctx context.Context, volume string) (*mapping, error) {
	return t.findMapping(ctx, func(m *mapping) bool { return m.Name == volume })
}

// otherHandle returns the device that this node has of a volume under another handle, or nil. Handles
// name a volume by its name or its ID, and share one reservation. The answer holds until the turn ends.
func (n *node) otherHandle(ctx context.Context, t *turn, volume, id string) (*mapping, error) {
	if err := t.extend(id); err != nil {
		return nil, err
	}
	return t.findMapping(ctx, func(m *mapping) bool {
		return m.Name != volume && m.Host == n.incarnation && m.volumeID() == id
	})
}

func (t *turn) findMapping(ctx context.Context, match func(*mapping) bool) (*mapping, error) {
	out, err := t.run(ctx, nil, "cairn", "volume", "mapped", "--json")
	if err != nil {
		return nil, err
	}
	var all []*mapping
	if err := json.Unmarshal(out, &all); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, match); i >= 0 {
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
	if m != nil && !isMountOf(m, device) {
		return "", status.Errorf(codes.FailedPrecondition, "%s is a mount of %s, not of the volume %s; delete the pods that use it here", dir, m.Source, volume)
	}
	if m == nil {
		if err := n.mountDevice(ctx, t, volume, device, dir, c.GetMount(), unfinished(r)); err != nil {
			return "", err
		}
	}
	if slices.Contains(c.GetMount().GetMountFlags(), "ro") {
		return dir, nil
	}
	err = t.grow(ctx, device, dir)      // a restored volume may be larger than its source
	if err != nil && takesWrites(dir) { // on a full cluster, pods must start to delete files
		n.log.Warn("cannot grow the filesystem; this is retried when a pod starts", "volume", volume, "err", err)
		return dir, nil
	}
	return dir, err
}

// mountDevice formats or checks a device, and mounts it.
func (n *node) mountDevice(ctx context.Context, t *turn, volume, device, dir string, c *spec.VolumeCapability_MountVolume, unfinished bool) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	options := func(fsType string) string {
		return strings.Join(slices.Concat([]string{"defaults"}, formats[fsType].options, c.GetMountFlags()), ",")
	}
	err := replayJournal(device, func() error { return t.mountAndUnmount(ctx, nil, options("ext4"), device, dir) })
	if err != nil {
		return err
	}
	fsType, err := n.prepare(ctx, t, volume, device, cmp.Or(c.GetFsType(), n.FSType), unfinished)
	if err != nil {
		return err
	}
	_, err = t.run(ctx, nil, "mount", "-t", fsType, "-o", options(fsType), device, dir)
	return err
}

// takesWrites reports whether a mounted filesystem has neither shut down nor become read-only.
func takesWrites(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && os.Chmod(dir, info.Mode()) == nil
}

// attach reserves and maps a volume. It returns its device and its reservations.
func (n *node) attach(ctx context.Context, t *turn, volume, dir string, c *spec.VolumeCapability) (device string, r *client.Reservations, err error) {
	want := exclusive
	if multiNode(c) {
		want = shared
	}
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
	holds := inUse(registrant(r, host))
	held := holds && r.Type == want
	switch {
	case m == nil:
	case n.mappedByHand(m, r):
		return "", nil, status.Errorf(codes.FailedPrecondition, "the volume %s was mapped by hand on this node, at %s; run `cairn volume unmap %[1]s` there", volume, m.Device)
	case holds && (!held || m.ReadOnly && !readerOnly(c)):
		return "", nil, status.Errorf(codes.AlreadyExists, "the volume %s is staged on this node with another access mode, or read-only; stop its pods here first", volume)
	case held && !m.stopped():
		return m.Device, r, checkAccessType(m, dir, c)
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
	if !held || m == nil { // an earlier attempt may have stopped between the steps
		host = n.incarnation
		r, err = n.acquire(ctx, t, volume, want, v)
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

// acquire reserves a volume, unless somebody else uses it.
func (n *node) acquire(ctx context.Context, t *turn, volume, want string, v *client.Volume) (*client.Reservations, error) {
	other, err := n.otherHandle(ctx, t, volume, v.ID)
	if err != nil {
		return nil, err
	}
	if other != nil {
		return nil, status.Errorf(codes.FailedPrecondition, "this node uses the volume %s as %s%s; give its PersistentVolumes the same volumeHandle", volume, blockPrefix, other.Name)
	}
	if slices.Contains(v.Unanswered, v.ServingNode) {
		_, _ = n.api.GetVolumeContent(ctx, volume, n.incarnation) // even a denied read replaces a dead owner
	}
	r, err := n.api.GetReservations(ctx, volume)
	if err != nil {
		return nil, err
	}
	if err := checkNoOtherUser(ctx, n.api, v, r); err != nil {
		return nil, err
	}
	return n.reserve(ctx, volume, want, r)
}

// checkAccessType fails if a device would be used raw and as a filesystem at once.
func checkAccessType(m *mapping, dir string, c *spec.VolumeCapability) error {
	if c.GetBlock() != nil {
		staged, err := mountAt(dir)
		if staged == nil {
			return err
		}
		return status.Errorf(codes.AlreadyExists, "the volume %s is staged as a filesystem; stop its pods here first", m.Name)
	}
	raw, err := rawBindsOf(m.Device)
	if len(raw) == 0 {
		return err
	}
	return status.Errorf(codes.AlreadyExists, "the volume %s is published as a raw device; stop its pods here first", m.Name)
}

// unstageBlock unmaps a volume and gives it up. A device that is not the driver's stays.
func (n *node) unstageBlock(ctx context.Context, t *turn, volume, dir string) error {
	m, err := t.mapping(ctx, volume)
	if err != nil {
		return err
	}
	if m == nil {
		if err := t.detach(ctx, volume, dir, nil); err != nil {
			return err
		}
		return n.releaseUnmapped(ctx, t, volume)
	}
	if !IsIncarnation(m.Host) {
		r, err := n.api.GetReservations(ctx, volume)
		if ignoreNotFound(err) != nil {
			return err
		}
		if err == nil && n.mappedByHand(m, r) {
			return n.releaseUnmapped(ctx, t, volume)
		}
	}
	if err := t.extend(m.volumeID()); err != nil {
		return err
	}
	if err := t.detach(ctx, volume, dir, m); err != nil {
		return err
	}
	return n.release(ctx, volume, m.Host)
}

// releaseUnmapped gives up a volume that has no device of the driver, unless it has under another handle.
func (n *node) releaseUnmapped(ctx context.Context, t *turn, volume string) error {
	v, err := n.api.GetVolume(ctx, volume)
	if err != nil {
		return ignoreNotFound(err)
	}
	other, err := n.otherHandle(ctx, t, volume, v.ID)
	if err != nil || other != nil {
		return err
	}
	return n.release(ctx, volume, n.incarnation)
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
		raw, err := rawBindsOf(m.Device)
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
		if err := t.removeViews(ctx, m.Device); err != nil {
			return err
		}
	}
	if err := t.unmount(ctx, dir); err != nil {
		return err
	}
	_, err := t.run(ctx, nil, "cairn", "volume", "unmap", volume)
	return ignoreNotFound(err)
}
