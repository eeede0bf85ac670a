package guard

import (
	"context"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// AuthorizeContents refuses the deletion of the filesystem to a caller who is explicitly denied
// that of one of its access points or snapshots, which go with it, or the end of the replication
// that fills it. They need no Allow.
// The error is that of [iam.Identity.Authorize], or of reading the filesystem.
func (r *Resource) AuthorizeContents(ctx context.Context, files *catalog.Catalog, who *iam.Identity, from *iam.Origin) error {
	if r.Deleting {
		return nil
	}
	if err := r.authorizeReplicaDeletion(ctx, files, who, from); err != nil {
		return err
	}
	for _, p := range r.settings.AccessPoints {
		q := iam.Request{
			Action: "elasticfilesystem:DeleteAccessPoint", Resource: r.AccessPointARN(r.region, p.ID), Owner: r.Owner,
			Keys: iam.Keys{}.ResourceTags(catalog.TagMap(p.Tags)), Origin: from,
		}
		if who.Decide(&q).Decision == policy.Deny {
			return who.Authorize(&q)
		}
	}
	q, err := r.Request(who, "backup:DeleteRecoveryPoint", "")
	q.Origin = from
	if err != nil || who.Decide(&q).Decision != policy.Deny {
		return err
	}
	snapshots, err := files.Rows(r.Filesystem).Snapshots(ctx)
	if err != nil || len(snapshots.List) == 0 {
		return err
	}
	return who.Authorize(&q)
}

// authorizeReplicaDeletion looks for a denial on both ends, if the filesystem is a replica.
func (r *Resource) authorizeReplicaDeletion(ctx context.Context, files *catalog.Catalog, who *iam.Identity, from *iam.Origin) error {
	source, _, _, err := files.Replicated(ctx, r.Filesystem)
	if err != nil || source == nil || source.ID() == r.ID() {
		return err
	}
	ofSource, err := ResourceOf(source, r.region)
	if err != nil {
		return err
	}
	for _, end := range []*Resource{ofSource, r} {
		q, err := end.Request(who, "elasticfilesystem:DeleteReplicationConfiguration", "")
		if err != nil {
			return err
		}
		q.Origin = from
		if who.Decide(&q).Decision == policy.Deny {
			return who.Authorize(&q)
		}
	}
	return nil
}
