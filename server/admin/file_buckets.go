package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

func bucketOf(b *gateway.Bucket) client.FilesystemBucket {
	return client.FilesystemBucket{Bucket: b.Name, Path: b.Path, UID: b.By.UID, GID: b.By.GID, Created: b.Created.Std()}
}

func (h fileHandler) exposeFilesystem(r *http.Request, f *catalog.Filesystem, q client.CreateFilesystemBucketRequest) (any, error) {
	var by *machine.By
	switch {
	case q.UID != nil && q.GID != nil:
		by = &machine.By{UID: *q.UID, GID: *q.GID}
	case q.UID != nil || q.GID != nil:
		return nil, store.Errorf(store.KindInvalid, "create bucket", "set both uid and gid, or neither")
	}
	b, err := h.files.Expose(r.Context(), f, q.Path, q.Bucket, by)
	if err != nil {
		return nil, err
	}
	return bucketOf(b), nil
}

func (h fileHandler) filesystemBuckets(r *http.Request, f *catalog.Filesystem) (any, error) {
	all, err := h.files.Buckets(r.Context(), f)
	return viewsOf(all, bucketOf), err
}

func (h fileHandler) unexposeFilesystem(r *http.Request, f *catalog.Filesystem) (any, error) {
	return OK{true}, h.files.Unexpose(r.Context(), f, r.PathValue("bucket"))
}
