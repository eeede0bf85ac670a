package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// FilesystemBucket is a directory of a shared filesystem that is an S3 bucket.
type FilesystemBucket struct {
	Bucket  string    `json:"bucket"`
	Path    string    `json:"path"` // empty: the directory is gone
	UID     uint32    `json:"uid"`  // who does what S3 clients ask
	GID     uint32    `json:"gid"`
	Created time.Time `json:"created"`
}

// ExposeRequest asks for such a bucket. Without UID and GID they are those of the directory.
type ExposeRequest struct {
	Bucket string  `json:"bucket"`
	Path   string  `json:"path"`
	UID    *uint32 `json:"uid,omitempty"`
	GID    *uint32 `json:"gid,omitempty"`
}

func bucketOf(b *gateway.Bucket) FilesystemBucket {
	return FilesystemBucket{b.Name, b.Path, b.By.UID, b.By.GID, b.Created.Std()}
}

func (s *Server) exposeFilesystem(r *http.Request) (any, error) {
	var q ExposeRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	var by *machine.By
	switch {
	case q.UID != nil && q.GID != nil:
		by = &machine.By{UID: *q.UID, GID: *q.GID}
	case q.UID != nil || q.GID != nil:
		return nil, store.Errorf(store.KindInvalid, "make bucket", "uid and gid are given together")
	}
	b, err := c.Expose(r.Context(), f, q.Path, q.Bucket, by)
	if err != nil {
		return nil, err
	}
	return bucketOf(b), nil
}

func (s *Server) filesystemBuckets(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	all, err := c.Buckets(r.Context(), f)
	if err != nil {
		return nil, err
	}
	out := []FilesystemBucket{}
	for i := range all {
		out = append(out, bucketOf(&all[i]))
	}
	return out, nil
}

func (s *Server) unexposeFilesystem(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	return OK{true}, c.Unexpose(r.Context(), f, r.PathValue("bucket"))
}
