package admin

import (
	"context"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/store"
)

func (s *Server) quota(r *http.Request) (any, error) {
	a, err := s.cfg.IAM.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	settings, err := s.cfg.IAM.ReadSettings(r.Context(), &iam.Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name})
	return settings.Quota, err
}

// changeQuota replaces the limits that the body has.
func (s *Server) changeQuota(r *http.Request) (any, error) {
	old, err := s.quota(r)
	if err != nil {
		return nil, err
	}
	q := old.(iam.Quota)
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	if max(q.Buckets, q.Users, q.AccessKeys, q.KMSKeys, q.SettingsBytes) != 0 { // older nodes would drop them
		n, err := s.firstReady()
		if err == nil {
			err = n.Root().Require(r.Context(), "set a quota of buckets, users, keys or settings", version.V3)
		}
		if err != nil {
			return nil, err
		}
	}
	a, err := s.cfg.IAM.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	return q, s.cfg.IAM.SetQuota(r.Context(), a, q)
}

// accountUsage answers with what an account holds, in the shape of its quota.
func (s *Server) accountUsage(r *http.Request) (any, error) {
	a, err := s.cfg.IAM.Find(r.Context(), r.PathValue("name"))
	if err != nil {
		return nil, err
	}
	var used iam.Quota
	for _, add := range []func(context.Context, string, *iam.Quota) error{s.usedInBuckets, s.usedInVolumes, s.usedInFilesystems} {
		if err := add(r.Context(), a.CanonicalID, &used); err != nil {
			return nil, err
		}
	}
	return used, nil
}

func (s *Server) usedInBuckets(ctx context.Context, owner string, used *iam.Quota) error {
	n, err := s.firstReady()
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

func (s *Server) usedInVolumes(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := s.volumes()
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

func (s *Server) usedInFilesystems(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := s.filesystems()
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
