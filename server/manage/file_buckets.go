package manage

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

func bucketOf(b *gateway.Bucket) client.FilesystemBucket {
	return client.FilesystemBucket{Bucket: b.Name, Path: b.Path, UID: b.By.UID, GID: b.By.GID, Created: b.Created.Std()}
}

// Expose makes a directory a bucket. That reads and writes the files, so it needs what a mount would.
func (h *Files) Expose(c *caller.Caller, name string, q client.CreateFilesystemBucketRequest) (*client.FilesystemBucket, error) {
	c.Performs(actionCreateBucket)
	f, err := h.Ops.Find(c, name, nil, guard.ActionMount, guard.ActionWrite)
	if err == nil {
		err = authz.AuthorizeBucket(c, &bucket.Bucket{Name: q.Bucket, Owner: f.Owner}, actionCreateBucket)
	}
	if err != nil {
		return nil, err
	}
	by, err := h.bucketUser(c, f, &q)
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	b, err := h.Files.Expose(c.Context(), f, q.Path, q.Bucket, by)
	if err != nil {
		return nil, err
	}
	return new(bucketOf(b)), nil
}

// bucketUser returns the user that a request names, or else the directory's owner. It needs root
// access for user or group 0, and for a user who cannot reach the directory.
func (h *Files) bucketUser(c *caller.Caller, f *catalog.Filesystem, q *client.CreateFilesystemBucketRequest) (*machine.By, error) {
	var by machine.By
	switch {
	case q.UID != nil && q.GID != nil:
		by = machine.By{UID: *q.UID, GID: *q.GID}
	case q.UID != nil || q.GID != nil:
		return nil, store.Errorf(store.KindInvalid, "create bucket", "set both uid and gid, or neither")
	default:
		directory, err := h.Files.Directory(c.Context(), f, q.Path)
		if err != nil {
			return nil, err
		}
		by = machine.By{UID: directory.UID, GID: directory.GID}
	}
	refusal := h.Ops.Authorize(c, f, guard.ActionRoot)
	if refusal == nil || filebucket.IsRoot(by) {
		return &by, refusal
	}
	at := machine.Root
	for name := range strings.FieldsFuncSeq(q.Path, func(r rune) bool { return r == '/' }) {
		next, err := h.Files.Rows(f).Lookup(c.Context(), &machine.Caller{UID: by.UID, GID: by.GID}, at, name)
		if store.Is(err, store.KindDenied) {
			err = refusal
		}
		if err != nil {
			return nil, err
		}
		at = next.Ino
	}
	return &by, nil
}

// Buckets lists the directories of a filesystem that are buckets.
func (h *Files) Buckets(c *caller.Caller, name string) ([]client.FilesystemBucket, error) {
	f, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	all, err := h.Files.Buckets(c.Context(), f)
	return viewsOf(all, bucketOf), err
}

// Unexpose ends such a bucket.
func (h *Files) Unexpose(c *caller.Caller, name, bucket string) error {
	c.Performs(actionDeleteBucket)
	b, err := h.Files.Bucket(c.Context(), bucket)
	if err == nil {
		err = authz.AuthorizeBucket(c, b, actionDeleteBucket)
	}
	if err != nil {
		return err
	}
	f, err := h.Files.Find(c.Context(), name)
	if store.Is(err, store.KindNotFound) || err == nil && f.Owner != b.Owner {
		return &store.Error{Op: "find filesystem", Kind: store.KindNotFound, Resource: strconv.Quote(name), Hint: "see `cairn fs list`"}
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	return h.Files.Unexpose(c.Context(), f, bucket)
}
