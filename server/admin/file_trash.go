package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (s *Server) changeFilesystem(r *http.Request) (any, error) {
	var q client.FilesystemUpdate
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	const day, most = 24 * time.Hour, machine.MaxTrash / (24 * 3600_000)
	switch {
	case q == client.FilesystemUpdate{}:
		return nil, store.Errorf(store.KindInvalid, "change filesystem", "nothing to change; set trash_days, throughput, lifecycle or backup")
	case q.TrashDays != nil && (*q.TrashDays < 0 || *q.TrashDays > most):
		return nil, store.Errorf(store.KindInvalid, "change filesystem", "trash_days must be between 0 and %d", most)
	}
	if q.Throughput != "" {
		mode, rate := wantedThroughput(q.Throughput)
		if err := c.SetThroughput(r.Context(), f, mode, rate, false); err != nil {
			return nil, err
		}
	}
	if q.Lifecycle != "" {
		rules, err := wantedRules(q.Lifecycle)
		if err == nil {
			err = c.SetLifecycle(r.Context(), f, rules)
		}
		if err != nil {
			return nil, err
		}
	}
	if q.Backup != nil {
		if err := c.SetBackup(r.Context(), f, *q.Backup); err != nil {
			return nil, err
		}
	}
	if q.TrashDays != nil {
		err = c.SetTrash(r.Context(), f, time.Duration(*q.TrashDays)*day)
	}
	return OK{true}, err
}

func (s *Server) filesystemTrash(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	all, err := c.Trash(r.Context(), f)
	if err != nil {
		return nil, err
	}
	out := []client.TrashEntry{}
	for i := range all {
		x := &all[i]
		out = append(out, client.TrashEntry{Path: x.Path, Type: x.Attr.Type.String(), Bytes: x.Attr.Mapped, Removed: x.Removed.Std()})
	}
	return out, nil
}

func (s *Server) emptyFilesystemTrash(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	return OK{true}, c.EmptyTrash(r.Context(), f)
}

func (s *Server) restoreFile(r *http.Request) (any, error) {
	var q client.RestoreFileRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	n, err := c.Restore(r.Context(), f, q.Path)
	return client.RestoredFiles{Inodes: n}, err
}
