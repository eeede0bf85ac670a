package manage

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// Delete refuses a filesystem that is mounted or exposed, unless by force. That also deletes its buckets.
func (h *Files) Delete(c *caller.Caller, name string, options client.DeleteFilesystemOptions) error {
	var f *catalog.Filesystem
	var buckets []gateway.Bucket
	err := h.Ops.Delete(c, name, options.Force, func(found *catalog.Filesystem, _ *catalog.Settings) (err error) {
		f = found
		buckets, err = h.Files.Buckets(c.Context(), f)
		if err == nil && options.IfEmpty && !f.Deleting {
			err = checkEmpty(c.Context(), h.Files, f)
		}
		if err != nil || len(buckets) == 0 {
			return err
		}
		return h.authorizeUnexposing(c, f, buckets, options.Force)
	})
	if (store.Is(err, store.KindConflict) || store.Is(err, store.KindNotEmpty)) && f != nil && !c.Reader().Reaches(f.Owner) {
		return &store.Error{ // the reason names the filesystem and its buckets, mounts or replica
			Op: "delete filesystem", Kind: store.KindOf(err), Resource: f.ID(),
			Hint: "it is mounted, replicated, exposed as a bucket or not empty; to see which, repeat this command on a node or with the policy CairnAdministratorAccess",
		}
	}
	if err != nil {
		return err
	}
	for _, b := range buckets {
		if err := h.Files.Unexpose(c.Context(), f, b.Name); err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
	}
	return nil
}

func (h *Files) authorizeUnexposing(c *caller.Caller, f *catalog.Filesystem, buckets []gateway.Bucket, force bool) error {
	if !force {
		return &store.Error{
			Op: "delete filesystem", Kind: store.KindConflict, Resource: f.Name,
			Hint: fmt.Sprintf("it is exposed as the bucket %s; run `cairn fs unexpose %s --bucket %[1]s` first", buckets[0].Name, f.Name),
		}
	}
	c.Performs(actionDeleteBucket)
	for _, b := range buckets {
		if _, err := findBucket(c, h.Nodes, b.Name, actionDeleteBucket); err != nil {
			return err
		}
	}
	return nil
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
