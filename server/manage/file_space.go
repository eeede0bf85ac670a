package manage

import (
	"strings"

	"path"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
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

// Space returns the usage and the limits of a directory.
func (h *Files) Space(c *caller.Caller, name, path string) (*client.PathUsage, error) {
	f, err := h.openPath(c, name, path, fileops.ActionDescribe)
	if err != nil {
		return nil, err
	}
	x, err := h.Files.Space(c.Context(), f, path)
	return &client.PathUsage{Path: path, Bytes: x.Used.Bytes, Inodes: x.Used.Inodes, FileLimits: limitsOf(x.Limit)}, err
}

// Directories returns those of its subdirectories.
func (h *Files) Directories(c *caller.Caller, name, parent string) (*client.DirectoryUsage, error) {
	f, err := h.Ops.Open(c, name, guard.ActionMount, guard.ActionRoot)
	if err != nil {
		return nil, err
	}
	found, truncated, err := h.Files.Subdirectories(c.Context(), f, parent)
	out := &client.DirectoryUsage{Directories: []client.PathUsage{}, Truncated: truncated}
	for _, d := range found {
		out.Directories = append(out.Directories, client.PathUsage{
			Path: path.Join("/", parent, d.Name), Bytes: d.Used.Bytes, Inodes: d.Used.Inodes, FileLimits: limitsOf(d.Limit),
		})
	}
	return out, err
}

// Users returns those of each user.
func (h *Files) Users(c *caller.Caller, name string) ([]client.UserUsage, error) {
	f, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	all, err := h.Files.Users(c.Context(), f)
	out := []client.UserUsage{}
	for _, u := range all {
		out = append(out, client.UserUsage{UID: u.UID, Bytes: u.Used.Bytes, Inodes: u.Used.Inodes, FileLimits: limitsOf(u.Limit)})
	}
	return out, err
}

// Limit changes the limits of a directory or a user.
func (h *Files) Limit(c *caller.Caller, name string, q client.FileLimitsUpdate) error {
	f, err := h.openPath(c, name, q.Path, fileops.ActionUpdate)
	switch {
	case err != nil:
		return err
	case q.UID == nil:
		return h.Files.Limit(c.Context(), f, q.Path, changeLimits(q))
	case q.Path != "":
		return store.Errorf(store.KindInvalid, "set limit", "a user's limit applies to the whole filesystem; omit the path")
	}
	return h.Files.LimitUser(c.Context(), f, *q.UID, changeLimits(q))
}

// openPath is the whole authorization of an action on a path. Its result tells whether the path exists.
func (h *Files) openPath(c *caller.Caller, name, path, action string) (*catalog.Filesystem, error) {
	f, err := h.Ops.Find(c, name, nil, action)
	if err == nil && strings.Trim(path, "/") != "" {
		err = h.Ops.Forbids(c, f, guard.ActionMount, guard.ActionRoot)
	}
	if err != nil {
		return nil, err
	}
	return f, c.Proceed()
}
