package manage

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// Files has the operations on filesystems.
type Files struct {
	Nodes Nodes
	IAM   *iam.Service
	Ops   *fileops.Service
	Files *gateway.Files
}

const efs = fileops.Prefix

// everyFile are the actions that read files whatever their modes.
var everyFile = []string{guard.ActionMount, guard.ActionRoot}

// viewFilesystem tells what there is of a filesystem, and how much of it.
func (h *Files) viewFilesystem(ctx context.Context, f *catalog.Filesystem, accounts map[string]string) (*client.Filesystem, error) {
	x := &client.Filesystem{ID: f.ID(), Name: f.Name, Account: cmp.Or(accounts[f.Owner], f.Owner), State: "available", Created: f.Created.Std()}
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	x.NFS = settings.NFS
	if e := settings.Encryption; e != nil {
		x.Key = e.KeyID
	}
	if f.Deleting {
		x.State = "deleting"
		return x, nil
	}
	u, err := h.Files.Space(ctx, f, "")
	x.Bytes, x.Inodes = u.Used.Bytes, u.Used.Inodes
	return x, err
}

// List returns the filesystems.
func (h *Files) List(c *caller.Caller) ([]*client.Filesystem, error) {
	all, err := h.Ops.List(c, fileops.ActionDescribe, "file-system/*")
	if err != nil {
		return nil, err
	}
	accounts, err := accountNames(c.Context(), h.IAM)
	if err != nil {
		return nil, err
	}
	out := []*client.Filesystem{}
	for _, f := range all {
		x, err := h.viewFilesystem(c.Context(), f, accounts)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}

// describe is the authorization of what only describes a filesystem.
func (h *Files) describe(c *caller.Caller, name string) (*catalog.Filesystem, error) {
	c.Performs(fileops.ActionDescribe)
	return h.Ops.Open(c, name, fileops.ActionDescribe)
}

// Show returns a filesystem with its settings.
func (h *Files) Show(c *caller.Caller, name string) (*client.Filesystem, error) {
	f, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	return h.show(c, f)
}

// show leaves out the settings for which EFS has an action of its own that the caller lacks. It names
// them, because a missing setting otherwise means that it is off.
func (h *Files) show(c *caller.Caller, f *catalog.Filesystem) (*client.Filesystem, error) {
	x, err := h.describeFilesystem(c.Context(), f)
	if err == nil && !f.Deleting {
		x.Replication, err = replicationOf(c.Context(), h.Files, f)
	}
	if err != nil {
		return nil, err
	}
	if !h.Ops.Shows(c, f, efs+"DescribeLifecycleConfiguration") {
		x.Lifecycle = nil
		x.Hidden = append(x.Hidden, "lifecycle")
	}
	if !h.Ops.Shows(c, f, efs+"DescribeBackupPolicy") {
		x.Backup = nil
		x.Hidden = append(x.Hidden, "backup")
	}
	if !h.Ops.Shows(c, f, efs+"DescribeReplicationConfigurations") {
		x.Replication = nil
		x.Hidden = append(x.Hidden, "replication")
	}
	return x, nil
}

// describeFilesystem tells all of a filesystem but its mounts.
func (h *Files) describeFilesystem(ctx context.Context, f *catalog.Filesystem) (*client.Filesystem, error) {
	accounts, err := accountNames(ctx, h.IAM)
	if err != nil {
		return nil, err
	}
	x, err := h.viewFilesystem(ctx, f, accounts)
	if err != nil {
		return nil, err
	}
	x.Addresses, x.AddressesByZone = h.Files.AddressesByZone(ctx)
	x.Fingerprint, x.Region = h.Files.Fingerprint(), h.Files.Region()
	if f.Deleting {
		return x, nil
	}
	if x.NFS {
		exported, err := h.viewNFSExport(f)
		if err != nil {
			return nil, err
		}
		x.NFSMountCommand = exported.MountCommand
	}
	l, err := h.Files.Load(ctx, f)
	if err != nil {
		return nil, err
	}
	x.Mounts, x.Throughput = l.Mounts, throughputOf(l)
	x.Backup, err = backupOf(ctx, h.Files, f)
	if err != nil {
		return nil, err
	}
	x.TrashDays, err = h.trashDays(ctx, f)
	if err != nil {
		return nil, err
	}
	x.Lifecycle, err = lifecycleOf(ctx, h.Files, f)
	return x, err
}

// Create makes a filesystem. It returns one that the account has under that name already, unless
// that must be new or the caller may not describe it.
func (h *Files) Create(c *caller.Caller, q client.CreateFilesystemRequest, mustBeNew bool) (*client.Filesystem, error) {
	owner, err := findAccount(c, h.IAM, q.Account)
	if err != nil {
		return nil, err
	}
	limit, err := catalog.Throughput{}.With(wantedThroughput(q.Throughput))
	if err != nil {
		return nil, err
	}
	f, fresh, err := h.Ops.Create(c, fileops.NewFilesystem{
		Name: q.Name, Owner: owner.CanonicalID, Settings: catalog.Settings{Throughput: limit}, Encrypted: q.Encrypted, Key: q.Key,
	})
	if err != nil {
		return nil, err
	}
	if !fresh && (mustBeNew || !h.Ops.Shows(c, f, fileops.ActionDescribe)) {
		return nil, &store.Error{Op: "create filesystem", Kind: store.KindExists, Resource: q.Name, Hint: "choose another name"}
	}
	return h.show(c, f)
}
