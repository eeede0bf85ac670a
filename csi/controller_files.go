package csi

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cairn-storage/cairn/client"
)

// filesBackend keeps each volume in a share. With the kind filesystem, the share has a filesystem
// of the same name to itself. That holds its snapshots too, and so lasts until all are deleted.
type filesBackend struct{ api *client.Client }

// findShare returns the share that a handle names.
func findShare(ctx context.Context, api *client.Client, h handle) (*client.Share, error) {
	all, err := api.ListShares(ctx, h.name)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(s client.Share) bool { return s.Name == h.share }); i >= 0 {
		return &all[i], nil
	}
	return nil, status.Errorf(codes.NotFound, "the filesystem %s has no share %s", h.name, h.share)
}

func (b filesBackend) get(ctx context.Context, h handle) (*volume, error) {
	s := &client.Share{}
	if h.share != "" {
		var err error
		s, err = findShare(ctx, b.api, h)
		if err != nil {
			return nil, err
		}
	}
	return b.measure(ctx, h, s.Origin)
}

func (b filesBackend) measure(ctx context.Context, h handle, origin string) (*volume, error) {
	u, err := b.api.PathUsage(ctx, h.name, "/"+h.share)
	if err != nil {
		return nil, err
	}
	v := &volume{handle: h, bytes: int64(u.MaxBytes), origin: origin}
	if u.MaxBytes > 0 && u.Bytes >= u.MaxBytes {
		v.health = healthEntry(spec.VolumeHealthErrorType_DEGRADED, "OutOfCapacity", "the volume is full; expand the claim or remove files")
	}
	return v, nil
}

// eachFilesystem calls visit for all filesystems, and passes over those that are deleted meanwhile.
func (b filesBackend) eachFilesystem(ctx context.Context, visit func(name string) error) error {
	all, err := b.api.ListFilesystems(ctx)
	for _, f := range all {
		if err == nil && f.State == "available" {
			err = ignoreNotFound(visit(f.Name))
		}
	}
	return err
}

func (b filesBackend) list(ctx context.Context) (out []*volume, err error) {
	err = b.eachFilesystem(ctx, func(fs string) error {
		shares, err := b.api.ListShares(ctx, fs)
		for _, s := range shares {
			if v, err := b.measure(ctx, handle{filesPrefix, fs, s.Name}, s.Origin); err == nil {
				out = append(out, v)
			} else if !isNotFound(err) {
				return err
			}
		}
		return err
	})
	return out, err
}

func (b filesBackend) create(ctx context.Context, o *order) (*volume, error) {
	filesystem := o.handle().name
	if err := b.checkNotDeleting(ctx, filesystem); err != nil {
		return nil, err
	}
	v, err := b.ensureVolume(ctx, o)
	if err != nil { // a deletion may have begun meanwhile
		return nil, cmp.Or(b.checkNotDeleting(ctx, filesystem), err)
	}
	return v, nil
}

// checkNotDeleting asks for a retry while a deleted filesystem still has its name.
func (b filesBackend) checkNotDeleting(ctx context.Context, name string) error {
	f, err := b.api.GetFilesystem(ctx, name)
	switch {
	case outOfReach(err):
		return nil
	case err == nil && f.State == "deleting":
		return status.Errorf(codes.Aborted, "the filesystem %s is still being deleted; the creation will be retried", name)
	}
	return err
}

func (b filesBackend) ensureVolume(ctx context.Context, o *order) (*volume, error) {
	h := o.handle()
	v, err := b.get(ctx, h)
	if err == nil && o.key != "" { // only the cluster can compare an alias with the filesystem's key
		err = b.ensureFilesystem(ctx, h, o)
	}
	if isNotFound(err) {
		err = b.createShare(ctx, h, o)
		if err == nil {
			v, err = b.get(ctx, h)
		} else if code := status.Code(asStatus(err)); code != codes.Unavailable && code != codes.Canceled {
			// Kubernetes forgets a claim after such an error. If the cleanup fails, it must not.
			if failed := cmp.Or(b.dropCloneSnapshot(ctx, o), b.dropIfUnused(ctx, h)); failed != nil {
				return nil, status.Errorf(codes.Unavailable, "%s; and cleaning up: %s", messageOf(err), messageOf(failed))
			}
		}
	}
	if err != nil {
		return nil, err
	}
	f, err := b.api.GetFilesystem(ctx, h.name)
	if err != nil {
		return nil, err
	}
	v.settings.encrypted = f.Key != ""
	if f.Throughput != nil {
		v.settings.throughput = uint32(f.Throughput.ProvisionedMiB)
	}
	if err := b.dropCloneSnapshot(ctx, o); err != nil { // a final code would make Kubernetes forget the volume
		return nil, status.Errorf(codes.Unavailable, "delete the snapshot that %s was cloned from: %s", h, messageOf(err))
	}
	return v, nil
}

// ensureFilesystem creates the filesystem of a volume, unless one with a suitable key exists.
func (b filesBackend) ensureFilesystem(ctx context.Context, h handle, o *order) error {
	req := client.CreateFilesystemRequest{Name: h.name, Encrypted: o.encrypted, Key: o.key}
	if o.throughput > 0 {
		req.Throughput = strconv.FormatUint(uint64(o.throughput), 10)
	}
	_, err := b.api.CreateFilesystem(ctx, req)
	return missingFromClass(err)
}

func (b filesBackend) createShare(ctx context.Context, h handle, o *order) error {
	from, least, err := b.source(ctx, o)
	if err != nil {
		return err
	}
	size, err := sizeWithin(o.capacity, 1, least)
	if err != nil {
		return err
	}
	if err := b.ensureFilesystem(ctx, h, o); err != nil {
		return recode(err, codes.AlreadyExists, codes.InvalidArgument) // the volume itself does not exist
	}
	_, err = b.api.CreateShare(ctx, h.name, client.CreateShareRequest{Name: h.share, MaxBytes: uint64(size), From: from, Origin: o.origin()})
	return err
}

// source returns what a new volume starts with, and its size. A clone needs a snapshot for a while.
func (b filesBackend) source(ctx context.Context, o *order) (*client.SnapshotPath, int64, error) {
	switch {
	case o.snapshot != "":
		fs, s, err := b.findSnapshot(ctx, o.snapshot)
		if err != nil {
			return nil, 0, err
		}
		of, err := parseHandle(s.GetSourceVolumeId())
		return &client.SnapshotPath{Filesystem: fs, Snapshot: s.stored, Path: of.share}, s.GetSizeBytes(), err
	case o.clone != "":
		of, err := parseHandle(o.clone)
		if err != nil {
			return nil, 0, err
		}
		v, err := b.get(ctx, of)
		if err != nil {
			return nil, 0, err
		}
		from := &client.SnapshotPath{Filesystem: of.name, Snapshot: cloneSnapshot(o), Path: of.share}
		_, err = b.api.CreateFilesystemSnapshot(ctx, of.name, client.CreateFilesystemSnapshotRequest{Name: from.Snapshot})
		if client.IsKind(err, client.KindExists) {
			err = nil
		}
		return from, v.bytes, err
	}
	return nil, 0, nil
}

func cloneSnapshot(o *order) string { return "source-of-" + o.name }

func (b filesBackend) dropCloneSnapshot(ctx context.Context, o *order) error {
	of, err := parseHandle(o.clone)
	if err != nil { // it is no clone
		return nil
	}
	return cmp.Or(ignoreNotFound(b.api.DeleteFilesystemSnapshot(ctx, of.name, cloneSnapshot(o))), b.dropIfUnused(ctx, of))
}

func (b filesBackend) expand(ctx context.Context, h handle, to *spec.CapacityRange) (int64, error) {
	size, err := sizeWithin(to, 1, 0)
	if err != nil {
		return 0, err
	}
	v, err := b.get(ctx, h)
	if err != nil {
		return 0, err
	}
	if v.bytes >= size {
		return v.bytes, nil
	}
	return size, b.api.UpdateFileLimits(ctx, h.name, client.FileLimitsUpdate{Path: "/" + h.share, MaxBytes: new(uint64(size))})
}

func (b filesBackend) remove(ctx context.Context, h handle) error {
	// A half-deleted filesystem also answers "not found", and its deletion must be repeated.
	if err := ignoreNotFound(b.api.DeleteUnusedShare(ctx, h.name, h.share)); err != nil {
		return err
	}
	return b.dropIfUnused(ctx, h)
}

// dropIfUnused deletes the filesystem that was made for a volume, once nothing is left in it.
func (b filesBackend) dropIfUnused(ctx context.Context, h handle) error {
	if h.name != h.share {
		return nil
	}
	err := b.api.DeleteFilesystem(ctx, h.name, client.DeleteFilesystemOptions{IfEmpty: true, Force: true}) // a lost node's mount has nothing to lose
	if client.IsKind(err, client.KindNotEmpty) {
		return nil
	}
	return ignoreNotFound(err)
}

// snapshotPattern matches NAME.SHARE.SIZEbytes, the name of the filesystem snapshot that holds a
// snapshot of a share.
var snapshotPattern = regexp.MustCompile(`^([^.]+)\.(.+)\.(\d+)bytes$`)

// ownSuffix ends the ID of a snapshot whose filesystem was made for its volume. A deletion that is
// repeated has only the ID to tell it so.
const ownSuffix = "/own"

// filesSnapshot returns nil for a snapshot that the driver did not take.
func filesSnapshot(fs string, s *client.FilesystemSnapshot) *snapshot {
	m := snapshotPattern.FindStringSubmatch(s.Name)
	if m == nil {
		return nil
	}
	size, _ := strconv.ParseInt(m[3], 10, 64) // only digits
	id := filesPrefix + fs + "@" + m[1]
	if m[2] == fs {
		id += ownSuffix
	}
	return &snapshot{name: m[1], stored: s.Name, Snapshot: &spec.Snapshot{
		SnapshotId: id, SourceVolumeId: handle{filesPrefix, fs, m[2]}.String(),
		SizeBytes: size, CreationTime: timestamppb.New(s.Created), ReadyToUse: true,
	}}
}

func (b filesBackend) takeSnapshot(ctx context.Context, of *volume, name string) (*snapshot, error) {
	s, err := b.api.CreateFilesystemSnapshot(ctx, of.name, client.CreateFilesystemSnapshotRequest{Name: fmt.Sprintf("%s.%s.%dbytes", name, of.share, of.bytes)})
	if err != nil {
		return nil, raced(err)
	}
	return filesSnapshot(of.name, s), nil
}

func (b filesBackend) snapshotsOf(ctx context.Context, fs string) (out []*snapshot, err error) {
	all, err := b.api.ListFilesystemSnapshots(ctx, fs)
	for i := range all {
		if s := filesSnapshot(fs, &all[i]); s != nil {
			out = append(out, s)
		}
	}
	return out, err
}

func (b filesBackend) listSnapshots(ctx context.Context) (out []*snapshot, err error) {
	err = b.eachFilesystem(ctx, func(fs string) error {
		some, err := b.snapshotsOf(ctx, fs)
		out = append(out, some...)
		return err
	})
	return out, err
}

// findSnapshot also returns the filesystem that an ID names, if there is no such snapshot.
func (b filesBackend) findSnapshot(ctx context.Context, id string) (fs string, s *snapshot, err error) {
	fs, _, _ = strings.Cut(strings.TrimPrefix(id, filesPrefix), "@")
	var all []*snapshot
	if filesystemName.MatchString(fs) {
		all, err = b.snapshotsOf(ctx, fs)
	}
	if err == nil {
		s, err = findSnapshot(all, id)
	}
	return fs, s, err
}

func (b filesBackend) removeSnapshot(ctx context.Context, id string) error {
	fs, s, err := b.findSnapshot(ctx, id)
	if err == nil {
		err = b.api.DeleteFilesystemSnapshot(ctx, fs, s.stored)
	}
	err = ignoreNotFound(err)
	if err != nil || !strings.HasSuffix(id, ownSuffix) {
		return err
	}
	return b.dropIfUnused(ctx, handle{filesPrefix, fs, fs})
}
