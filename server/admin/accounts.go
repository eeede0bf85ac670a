package admin

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

// accountHandler serves accounts and their quotas.
type accountHandler struct {
	nodes   localNodes
	users   *iam.Service
	keys    *kms.Service
	volumes volumeService
	files   fileService
}

func (h accountHandler) quota(r *http.Request) (any, error) {
	a, err := h.users.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	settings, err := h.users.ReadSettings(r.Context(), &iam.Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name})
	return settings.Quota, err
}

// changeQuota replaces the limits that the body has.
func (h accountHandler) changeQuota(r *http.Request) (any, error) {
	old, err := h.quota(r)
	if err != nil {
		return nil, err
	}
	q := old.(iam.Quota)
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	a, err := h.users.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	return q, h.users.SetQuota(r.Context(), a, q)
}

// accountUsage answers with what an account holds, in the shape of its quota.
func (h accountHandler) accountUsage(r *http.Request) (any, error) {
	a, err := h.users.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	var used iam.Quota
	for _, add := range []func(context.Context, string, *iam.Quota) error{h.usedInBuckets, h.usedInVolumes, h.usedInFilesystems} {
		if err := add(r.Context(), a.CanonicalID, &used); err != nil {
			return nil, err
		}
	}
	return used, nil
}

// overQuota reports whether an account's resources of the kind "bucket" or "filesystem" hold more than they may.
func (h accountHandler) overQuota(ctx context.Context, name, kind string) (bool, error) {
	a, err := h.users.Find(ctx, name)
	if err != nil {
		return false, err
	}
	settings, err := h.users.ReadSettings(ctx, &iam.Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name})
	limit := settings.Quota
	var used iam.Quota
	if err == nil && kind == "bucket" && max(limit.Bytes, limit.Objects) > 0 {
		err = h.usedInBuckets(ctx, a.CanonicalID, &used)
	}
	if err == nil && kind == "filesystem" && limit.FileBytes > 0 {
		err = h.usedInFilesystems(ctx, a.CanonicalID, &used)
	}
	over := func(used, limit int64) bool { return limit > 0 && used > limit }
	return over(used.Bytes, limit.Bytes) || over(used.Objects, limit.Objects) || over(used.FileBytes, limit.FileBytes), err
}

func (h accountHandler) usedInBuckets(ctx context.Context, owner string, used *iam.Quota) error {
	n, err := h.nodes.firstReady()
	if err != nil {
		return err
	}
	buckets, err := n.Store().CountNames(ctx, store.NameBucket, owner)
	if used.Buckets = int64(buckets); err != nil {
		return err
	}
	meter := usage.Accounts{Buckets: bucket.NewRegistry(n.Store()), Objects: machine.NewClient(n.Store())}
	total, err := meter.Total(ctx, owner)
	used.Objects, used.Bytes = total.Objects, total.Bytes
	return err
}

func (h accountHandler) usedInVolumes(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := h.volumes.get()
	if err != nil {
		return err
	}
	for v, err := range c.Volumes(ctx, owner, block.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return err
		}
		used.Volumes++
		used.VolumeBytes += int64(v.Size) << 30
	}
	return nil
}

func (h accountHandler) usedInFilesystems(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := h.files.get()
	if err != nil {
		return err
	}
	all, err := c.List(ctx, owner)
	if err != nil {
		return err
	}
	for _, f := range all {
		if f.Deleting {
			continue
		}
		space, err := c.Space(ctx, f, "/")
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
		used.Filesystems++
		used.FileBytes += int64(space.Used.Bytes)
	}
	return nil
}

// accountNames returns the names of accounts by their canonical ids.
func accountNames(ctx context.Context, users *iam.Service) (map[string]string, error) {
	names := map[string]string{}
	accounts, err := users.Accounts(ctx)
	for _, u := range accounts {
		names[u.CanonicalID] = u.Name
	}
	return names, err
}

// accountOfQuery returns the account that the query names, or root.
func accountOfQuery(r *http.Request, users *iam.Service) (iam.Account, error) {
	return users.Find(r.Context(), cmp.Or(r.URL.Query().Get("account"), iam.RootAccount))
}
