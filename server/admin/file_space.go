package admin

import (
	"net/http"
	"path"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func limitsOf(l machine.Usage) client.FileLimits {
	return client.FileLimits{MaxBytes: l.Bytes, MaxInodes: l.Inodes}
}

// changeLimits returns a function that applies q to the current limits.
func changeLimits(q client.FileLimitsUpdate) func(*machine.Usage) {
	return func(l *machine.Usage) {
		if q.MaxBytes != nil {
			l.Bytes = *q.MaxBytes
		}
		if q.MaxInodes != nil {
			l.Inodes = *q.MaxInodes
		}
	}
}

func (h fileHandler) filesystemSpace(r *http.Request, f *catalog.Filesystem) (any, error) {
	path := r.URL.Query().Get("path")
	x, err := h.files.Space(r.Context(), f, path)
	return client.PathUsage{Path: path, Bytes: x.Used.Bytes, Inodes: x.Used.Inodes, FileLimits: limitsOf(x.Limit)}, err
}

func (h fileHandler) filesystemDirectories(r *http.Request, f *catalog.Filesystem) (any, error) {
	parent := r.URL.Query().Get("path")
	found, truncated, err := h.files.Subdirectories(r.Context(), f, parent)
	out := client.DirectoryUsage{Directories: []client.PathUsage{}, Truncated: truncated}
	for _, d := range found {
		out.Directories = append(out.Directories, client.PathUsage{
			Path: path.Join("/", parent, d.Name), Bytes: d.Used.Bytes, Inodes: d.Used.Inodes, FileLimits: limitsOf(d.Limit),
		})
	}
	return out, err
}

func (h fileHandler) filesystemUsers(r *http.Request, f *catalog.Filesystem) (any, error) {
	all, err := h.files.Users(r.Context(), f)
	out := []client.UserUsage{}
	for _, u := range all {
		out = append(out, client.UserUsage{UID: u.UID, Bytes: u.Used.Bytes, Inodes: u.Used.Inodes, FileLimits: limitsOf(u.Limit)})
	}
	return out, err
}

func (h fileHandler) limitFilesystem(r *http.Request, q client.FileLimitsUpdate) (any, error) {
	if q.UID != nil && q.Path != "" {
		return nil, store.Errorf(store.KindInvalid, "set limit", "a user's limit applies to the whole filesystem; omit the path")
	}
	f, err := h.files.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	if q.UID != nil {
		return OK{true}, h.files.LimitUser(r.Context(), f, *q.UID, changeLimits(q))
	}
	return OK{true}, h.files.Limit(r.Context(), f, q.Path, changeLimits(q))
}
