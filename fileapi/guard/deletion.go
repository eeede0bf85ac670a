package guard

import (
	"context"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// AuthorizeContents refuses the deletion of the filesystem to a caller who is explicitly denied
// that of one of its access points or snapshots, which go with it. As at AWS, they need no Allow.
// The error is that of [iam.Identity.Authorize], or of reading the snapshots.
func (r *Resource) AuthorizeContents(ctx context.Context, files *catalog.Catalog, who *iam.Identity, from *iam.Origin) error {
	if r.Deleting {
		return nil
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
