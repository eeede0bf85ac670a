package admin

import (
	"cmp"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// timeAsName is the form of a time that can be a file's name anywhere.
const timeAsName = "2006-01-02T15-04-05Z"

func filesystemSnapshotOf(s *machine.Snapshot) client.FilesystemSnapshot {
	return client.FilesystemSnapshot{Name: s.Name, Created: s.Taken.Std(), Bytes: s.Used.Bytes, Inodes: s.Used.Inodes + 1}
}

func (h fileHandler) takeFilesystemSnapshot(r *http.Request, f *catalog.Filesystem, q client.CreateFilesystemSnapshotRequest) (any, error) {
	name := cmp.Or(q.Name, time.Now().UTC().Format(timeAsName))
	x, err := h.files.Rows(f).TakeSnapshot(r.Context(), &machine.TakeSnapshot{Name: name})
	if err != nil {
		return nil, err
	}
	return filesystemSnapshotOf(x), nil
}

func (h fileHandler) listFilesystemSnapshots(r *http.Request, f *catalog.Filesystem) (any, error) {
	l, err := h.files.Rows(f).Snapshots(r.Context())
	if err != nil {
		return nil, err
	}
	return viewsOf(l.List, filesystemSnapshotOf), nil
}

func (h fileHandler) deleteFilesystemSnapshot(r *http.Request, f *catalog.Filesystem) (any, error) {
	return OK{true}, h.files.Rows(f).DeleteSnapshot(r.Context(), &machine.DeleteSnapshot{Name: r.PathValue("snapshot")})
}
