package manage

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/share"
	"github.com/cairn-storage/cairn/store"
)

// Shares lists the shares of a filesystem.
func (h *Files) Shares(c *caller.Caller, name string) ([]client.Share, error) {
	c.Performs(efs + "DescribeAccessPoints")
	f, err := h.Ops.Open(c, name, efs+"DescribeAccessPoints")
	if err != nil {
		return nil, err
	}
	all, err := share.List(f)
	return viewsOf(all, func(x *share.Share) client.Share { return client.Share(*x) }), err
}

// CreateShare makes a share. A copy keeps the files' owners, so it needs what a superuser's mounts would.
func (h *Files) CreateShare(c *caller.Caller, name string, q client.CreateShareRequest) (*client.Share, error) {
	const action = efs + "CreateAccessPoint"
	c.Performs(action)
	f, err := h.Ops.Find(c, name, nil, action)
	if err == nil {
		err = h.authorizeAdoption(c, f, q.Name)
	}
	spec := share.Spec{Name: q.Name, MaxBytes: q.MaxBytes, Origin: q.Origin}
	if err == nil && q.From != nil {
		spec.Snapshot = q.From.Snapshot
		spec.Path = q.From.Path
		spec.From, err = h.Ops.Find(c.Reader(), q.From.Filesystem, nil, guard.ActionMount, guard.ActionRoot)
		err = cmp.Or(err, h.Ops.Authorize(c, f, guard.ActionWrite, guard.ActionRoot))
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	x, err := h.Files.Shares.Create(c.Context(), f, spec)
	return new(client.Share(x)), err
}

// authorizeAdoption needs the action of limits if an existing directory becomes a share, whose quota
// replaces the directory's.
func (h *Files) authorizeAdoption(c *caller.Caller, f *catalog.Filesystem, name string) error {
	refusal := h.Ops.Authorize(c, f, fileops.ActionUpdate)
	if refusal == nil {
		return nil
	}
	shares, err := share.List(f)
	if err != nil || slices.ContainsFunc(shares, func(x share.Share) bool { return x.Name == name }) {
		return err
	}
	_, err = h.Files.Directory(c.Context(), f, name)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	return cmp.Or(err, refusal)
}

// DeleteShare needs the deletion of the access point, and of the files under it, whoever owns them.
func (h *Files) DeleteShare(c *caller.Caller, name, shareName string, ifUnused bool) error {
	const action = efs + "DeleteAccessPoint"
	c.Performs(action)
	f, err := h.Ops.Locate(c, name, nil, action)
	if err != nil {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	point := catalog.AccessPoint{ID: "*"} // an interrupted deletion may have left only the files
	for _, p := range settings.AccessPoints {
		if p.Token == shareName {
			point = p
		}
	}
	err = cmp.Or(c.Authorize(h.Ops.OnAccessPoint(action, f, &point)), h.Ops.AuthorizeIn(c, f, point.ID, guard.ActionWrite, guard.ActionRoot))
	if err != nil {
		return err
	}
	err = c.Proceed()
	if err == nil && ifUnused {
		err = h.Files.Shares.CheckUnused(c.Context(), f, shareName)
	}
	if err != nil {
		return err
	}
	return h.Files.Shares.Delete(c.Context(), f, shareName)
}
