package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// fileService holds [Services.Files]. Its own methods fail if that is nil.
type fileService struct{ *gateway.Files }

func (s fileService) get() (*gateway.Files, error) {
	if s.Files == nil {
		return nil, errNoFiles
	}
	return s.Files, nil
}

// named returns a filesystem of any account, by its name or id.
func (s fileService) named(ctx context.Context, name string) (*catalog.Filesystem, error) {
	if s.Files == nil {
		return nil, errNoFiles
	}
	return s.Find(ctx, name)
}

// findInScope returns a filesystem that the request may reach.
func (s fileService) findInScope(r *http.Request, name string) (*catalog.Filesystem, error) {
	f, err := s.named(r.Context(), name)
	if err != nil {
		return nil, err
	}
	if !inScope(r, f.Owner) {
		return nil, otherAccounts("the filesystem belongs to another account")
	}
	return f, nil
}

// findFilesystem returns the filesystem that the path names.
func (s fileService) findFilesystem(r *http.Request) (*catalog.Filesystem, error) {
	return s.findInScope(r, r.PathValue("fs"))
}

// fileHandler serves filesystems.
type fileHandler struct {
	users *iam.Service
	keys  *kms.Service
	files fileService
}

// viewFilesystem tells what there is of a filesystem, and how much of it.
func (h fileHandler) viewFilesystem(ctx context.Context, f *catalog.Filesystem, accounts map[string]string) (*client.Filesystem, error) {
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
	u, err := h.files.Space(ctx, f, "")
	x.Bytes, x.Inodes = u.Used.Bytes, u.Used.Inodes
	return x, err
}

func (h fileHandler) listFilesystems(r *http.Request) (any, error) {
	accounts, err := accountNames(r.Context(), h.users)
	if err != nil {
		return nil, err
	}
	all, err := h.files.List(r.Context(), scopeOf(r))
	if err != nil {
		return nil, err
	}
	out := []*client.Filesystem{}
	for _, f := range all {
		if !inScope(r, f.Owner) {
			continue
		}
		x, err := h.viewFilesystem(r.Context(), f, accounts)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}

func (h fileHandler) showFilesystem(r *http.Request, f *catalog.Filesystem) (any, error) {
	x, err := h.describeFilesystem(r.Context(), f)
	if err == nil && !f.Deleting {
		x.Replication, err = replicationOf(r.Context(), h.files.Files, f)
	}
	if err != nil {
		return nil, err
	}
	recordingOf(r).check.hideSettings(f, x)
	return x, nil
}

// describeFilesystem tells all of a filesystem but its mounts.
func (h fileHandler) describeFilesystem(ctx context.Context, f *catalog.Filesystem) (*client.Filesystem, error) {
	accounts, err := accountNames(ctx, h.users)
	if err != nil {
		return nil, err
	}
	x, err := h.viewFilesystem(ctx, f, accounts)
	if err != nil {
		return nil, err
	}
	x.Addresses, x.AddressesByZone = h.files.AddressesByZone(ctx)
	x.Fingerprint, x.Region = h.files.Fingerprint(), h.files.Region()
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
	l, err := h.files.Load(ctx, f)
	if err != nil {
		return nil, err
	}
	x.Mounts, x.Throughput = l.Mounts, throughputOf(l)
	if x.Backup, err = backupOf(ctx, h.files.Files, f); err != nil {
		return nil, err
	}
	x.TrashDays, err = h.trashDays(ctx, f)
	if err != nil {
		return nil, err
	}
	x.Lifecycle, err = lifecycleOf(ctx, h.files.Files, f)
	return x, err
}

// deleteFilesystem refuses one that is mounted, or a bucket, without ?force=true.
func (h fileHandler) deleteFilesystem(r *http.Request, f *catalog.Filesystem) (any, error) {
	response, err := removeFilesystem(r, h.files.Files, f)
	return response, recordingOf(r).check.hideObstacle(f, err)
}

func removeFilesystem(r *http.Request, c *gateway.Files, f *catalog.Filesystem) (any, error) {
	if r.URL.Query().Get("if_empty") == "true" && !f.Deleting {
		if err := checkEmpty(r.Context(), c, f); err != nil {
			return nil, err
		}
	}
	buckets, err := c.Buckets(r.Context(), f)
	if err != nil {
		return nil, err
	}
	force := r.URL.Query().Get("force") == "true"
	if len(buckets) > 0 && !force {
		return nil, &store.Error{
			Op: "delete filesystem", Kind: store.KindConflict, Resource: f.Name,
			Hint: fmt.Sprintf("it is exposed as the bucket %s; run `cairn fs unexpose %s --bucket %[1]s` first", buckets[0].Name, f.Name),
		}
	}
	if err := c.Delete(r.Context(), f, force); err != nil {
		return nil, err
	}
	for _, b := range buckets {
		if err := c.Unexpose(r.Context(), f, b.Name); err != nil && !store.Is(err, store.KindNotFound) {
			return nil, err
		}
	}
	return OK{true}, nil
}

// checkEmpty looks at the root's entries. Usage would also count removed files that are not freed yet.
func checkEmpty(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) error {
	root, err := c.Directory(ctx, f, "/")
	if err != nil {
		return err
	}
	snapshots, err := c.Rows(f).Snapshots(ctx)
	if err == nil && (root.Size > 0 || len(snapshots.List) > 0) {
		err = &store.Error{Op: "delete filesystem", Kind: store.KindNotEmpty, Resource: f.Name, Hint: "remove its files and snapshots first"}
	}
	return err
}

func (h fileHandler) createFilesystem(r *http.Request, q client.CreateFilesystemRequest) (any, error) {
	u, err := h.users.Find(r.Context(), cmp.Or(q.Account, iam.RootAccount))
	if err != nil {
		return nil, err
	}
	limit, err := catalog.Throughput{}.With(wantedThroughput(q.Throughput))
	if err != nil {
		return nil, err
	}
	settings := &catalog.Settings{Throughput: limit}
	if q.Encrypted {
		settings.Encryption, err = catalog.NewEncryption(r.Context(), h.keys, u.CanonicalID, q.Name, q.Key)
	} else if q.Key != "" {
		err = &store.Error{Op: "create filesystem", Kind: store.KindInvalid, Resource: q.Key, Hint: "a key requires --encrypted"}
	}
	if err != nil {
		return nil, err
	}
	f, fresh, err := h.files.Create(r.Context(), q.Name, u.CanonicalID, settings)
	if err != nil {
		return nil, err
	}
	caller := recordingOf(r).check
	if !fresh && (fromConsole(r) || caller.blindTo(f.Owner) || caller.deniedOn(f, "DescribeFileSystems")) {
		return nil, &store.Error{Op: "create filesystem", Kind: store.KindExists, Resource: q.Name, Hint: "choose another name"}
	}
	x, err := h.describeFilesystem(r.Context(), f)
	if err != nil {
		return nil, err
	}
	caller.hideSettings(f, x)
	return x, nil
}
