package admin

import (
	"cmp"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// timeAsName is the form of a time that can be a file's name anywhere.
const timeAsName = "2006-01-02T15-04-05Z"

func filesystemSnapshotOf(s *machine.Snapshot) client.FilesystemSnapshot {
	return client.FilesystemSnapshot{Name: s.Name, Created: s.Taken.Std(), Bytes: s.Used.Bytes, Inodes: s.Used.Inodes + 1}
}

func (s *Server) takeFilesystemSnapshot(r *http.Request) (any, error) {
	var q client.CreateFilesystemSnapshotRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	name := cmp.Or(q.Name, time.Now().UTC().Format(timeAsName))
	x, err := c.Rows(f).TakeSnapshot(r.Context(), &machine.TakeSnapshot{Name: name})
	if err != nil {
		return nil, err
	}
	return filesystemSnapshotOf(x), nil
}

func (s *Server) listFilesystemSnapshots(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	l, err := c.Rows(f).Snapshots(r.Context())
	if err != nil {
		return nil, err
	}
	out := []client.FilesystemSnapshot{}
	for i := range l.List {
		out = append(out, filesystemSnapshotOf(&l.List[i]))
	}
	return out, nil
}

func (s *Server) deleteFilesystemSnapshot(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	return OK{true}, c.Rows(f).DeleteSnapshot(r.Context(), &machine.DeleteSnapshot{Name: r.PathValue("snapshot")})
}
