package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// ServeFiles lets the API offer filesystems. They need a quorum, which the rest does not.
func (s *Server) ServeFiles(f *gateway.Files) { s.files.Store(f) }

// filesystems returns the service, or says that there is none.
func (s *Server) filesystems() (*gateway.Files, error) {
	if f := s.files.Load(); f != nil {
		return f, nil
	}
	return nil, &store.Error{Op: "find filesystems", Kind: store.KindUnavailable, Hint: "the node is not ready; see `cairn status`"}
}

// findFilesystem returns the filesystem that the path names.
func (s *Server) findFilesystem(r *http.Request) (*gateway.Files, *catalog.Filesystem, error) {
	c, err := s.filesystems()
	if err != nil {
		return nil, nil, err
	}
	f, err := findInScope(r, c, r.PathValue("fs"))
	return c, f, err
}

// viewFilesystem tells what there is of a filesystem, and how much of it.
func (s *Server) viewFilesystem(ctx context.Context, c *gateway.Files, f *catalog.Filesystem, accounts map[string]string) (*client.Filesystem, error) {
	x := &client.Filesystem{ID: f.ID(), Name: f.Name, Account: cmp.Or(accounts[f.Owner], f.Owner), State: "available", Created: f.Created.Std()}
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	if e := settings.Encryption; e != nil {
		x.Key = e.KeyID
	}
	if f.Deleting {
		x.State = "deleting"
		return x, nil
	}
	u, err := c.Space(ctx, f, "")
	x.Bytes, x.Inodes = u.Used.Bytes, u.Used.Inodes
	return x, err
}

func (s *Server) listFilesystems(r *http.Request) (any, error) {
	c, err := s.filesystems()
	if err != nil {
		return nil, err
	}
	accounts, err := s.accountNames(r.Context())
	if err != nil {
		return nil, err
	}
	all, err := c.List(r.Context(), scopeOf(r))
	if err != nil {
		return nil, err
	}
	out := []*client.Filesystem{}
	for _, f := range all {
		if !inScope(r, f.Owner) {
			continue
		}
		x, err := s.viewFilesystem(r.Context(), c, f, accounts)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}

func (s *Server) showFilesystem(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	x, err := s.describeFilesystem(r.Context(), c, f)
	if err == nil && !f.Deleting {
		x.Replication, err = replicationOf(r.Context(), c, f)
	}
	if err != nil {
		return nil, err
	}
	recordingOf(r).check.hideSettings(f, x)
	return x, nil
}

// describeFilesystem tells all of a filesystem but its mounts.
func (s *Server) describeFilesystem(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*client.Filesystem, error) {
	accounts, err := s.accountNames(ctx)
	if err != nil {
		return nil, err
	}
	x, err := s.viewFilesystem(ctx, c, f, accounts)
	if err != nil {
		return nil, err
	}
	x.Addresses, x.AddressesByZone = c.AddressesByZone(ctx)
	x.Fingerprint, x.Region = c.Fingerprint(), c.Region()
	if f.Deleting {
		return x, nil
	}
	l, err := c.Load(ctx, f)
	if err != nil {
		return nil, err
	}
	x.Mounts, x.Throughput = l.Mounts, throughputOf(l)
	if x.Backup, err = backupOf(ctx, c, f); err != nil {
		return nil, err
	}
	x.Lifecycle, err = lifecycleOf(ctx, c, f)
	return x, err
}

// deleteFilesystem refuses one that is mounted, or a bucket, without ?force=true.
func (s *Server) deleteFilesystem(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	response, err := removeFilesystem(r, c, f)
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

func (s *Server) createFilesystem(r *http.Request) (any, error) {
	var q client.CreateFilesystemRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, err := s.filesystems()
	if err != nil {
		return nil, err
	}
	u, err := s.cfg.IAM.Find(r.Context(), cmp.Or(q.Account, iam.RootAccount))
	if err != nil {
		return nil, err
	}
	limit, err := catalog.Throughput{}.With(wantedThroughput(q.Throughput))
	if err != nil {
		return nil, err
	}
	settings := &catalog.Settings{Throughput: limit}
	if q.Encrypted {
		settings.Encryption, err = catalog.NewEncryption(r.Context(), s.cfg.Keys, u.CanonicalID, q.Name, q.Key)
	} else if q.Key != "" {
		err = &store.Error{Op: "create filesystem", Kind: store.KindInvalid, Resource: q.Key, Hint: "a key requires --encrypted"}
	}
	if err != nil {
		return nil, err
	}
	f, fresh, err := c.Create(r.Context(), q.Name, u.CanonicalID, settings)
	if err != nil {
		return nil, err
	}
	caller := recordingOf(r).check
	if !fresh && (caller.blindTo(f.Owner) || caller.deniedOn(f, "DescribeFileSystems")) {
		return nil, &store.Error{Op: "create filesystem", Kind: store.KindExists, Resource: q.Name, Hint: "choose another name"}
	}
	x, err := s.describeFilesystem(r.Context(), c, f)
	if err != nil {
		return nil, err
	}
	caller.hideSettings(f, x)
	return x, nil
}
