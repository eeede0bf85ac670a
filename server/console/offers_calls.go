package console

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/client"
)

// These are the offers whose calls take more than a method of the client.
var (
	volumeListers = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.volumes(v.operator).ListVolumes(ctx))
	})
	volumeCreators = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.volumes(v.administrator).CreateVolume(ctx, client.CreateVolumeRequest{SizeGiB: 1, Type: "gp3"}))
	})
	volumeCopiers = asks(func(ctx context.Context, v *visit, t target) error {
		return failure(v.volumes(v.administrator).CreateVolume(ctx, client.CreateVolumeRequest{From: cmp.Or(t.parts["volume"], t.parts["snapshot"])}))
	})
	volumeResizers = asks(func(ctx context.Context, v *visit, t target) error {
		return failure(v.volumes(v.administrator).UpdateVolume(ctx, t.parts["volume"], client.VolumeUpdate{}))
	})
	volumeSnapshotters = asks(func(ctx context.Context, v *visit, t target) error {
		return failure(v.volumes(v.administrator).CreateSnapshot(ctx, t.parts["volume"], client.CreateSnapshotRequest{}))
	})
	volumeDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.volumes(v.administrator).DeleteVolume(ctx, t.parts["volume"], client.DeleteVolumeOptions{})
	})
	volumeRestorers = asks(func(ctx context.Context, v *visit, t target) error {
		return v.volumes(v.administrator).RestoreVolume(ctx, t.parts["volume"])
	})
	snapshotDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.volumes(v.administrator).DeleteSnapshot(ctx, t.parts["snapshot"], client.DeleteSnapshotOptions{})
	})

	filesystemListers = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.filesystems(v.operator).ListFilesystems(ctx))
	})
	filesystemCreators = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.filesystems(v.administrator).CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "new-name"}))
	})
	filesystemDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.filesystems(v.administrator).DeleteFilesystem(ctx, t.parts["fs"], client.DeleteFilesystemOptions{})
	})
	filesystemChangers = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.UpdateFilesystem(ctx, t.parts["fs"], client.FilesystemUpdate{Throughput: "elastic"})
	})
	backupChangers = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.UpdateFilesystem(ctx, t.parts["fs"], client.FilesystemUpdate{Backup: new(true)})
	})
	limitChangers = asks(func(ctx context.Context, v *visit, t target) error {
		return cmp.Or(v.mayLimit(), v.Admin.UpdateFileLimits(ctx, t.parts["fs"], client.FileLimitsUpdate{}))
	})
	fileSnapshotDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.DeleteFilesystemSnapshot(ctx, t.parts["fs"], "any")
	})
	trashEmptiers = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.EmptyTrash(ctx, t.parts["fs"])
	})
	exporters = asks(func(ctx context.Context, v *visit, t target) error {
		return failure(v.Admin.UpdateNFSExport(ctx, t.parts["fs"], client.NFSExportUpdate{
			Enabled: new(true), Allow: []client.NFSRule{{Network: "192.0.2.1", ReadOnly: true}},
		}))
	})
	exportChangers = asksOnWith("fs", (*client.Client).UpdateNFSExport, client.NFSExportUpdate{})

	rootKeyDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.DeleteAccessKey(ctx, t.query.Get("id"))
	})
	keyListers = asksOn("account", (*client.Client).ListAccessKeys)
	analysts   = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.Admin.AnalyzeAccess(ctx, "", ""))
	})
	rangeChangers = asks(func(ctx context.Context, v *visit, t target) error {
		return failure(v.Admin.SplitRange(ctx, client.RangeRequest{Name: t.query.Get("name")}))
	})
	schedulers      = asksWith((*client.Client).CreateSchedule, client.Schedule{})
	pointReaders    = asksAdmin((*client.Client).OffsitePoints)
	accountDeleters = asks(func(ctx context.Context, v *visit, t target) error {
		return v.Admin.DeleteAccount(ctx, t.parts["account"])
	})
	usageReaders = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.Admin.AccountUsage(ctx, v.who.DisplayName))
	})
	pointRestorers = asks(func(ctx context.Context, v *visit, _ target) error {
		return failure(v.Admin.RestoreOffsite(ctx, client.OffsiteRestoreRequest{}, nil))
	})
)
