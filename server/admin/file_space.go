package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Limits are how much there may be of something; 0: there is no limit.
type Limits struct {
	MaxBytes  uint64 `json:"max_bytes,omitempty"`
	MaxInodes uint64 `json:"max_inodes,omitempty"`
}

// Space is what a path of a filesystem takes, with all below it.
type Space struct {
	Path   string `json:"path"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	Limits
}

// UserSpace is what the files of one owner take.
type UserSpace struct {
	UID    uint32 `json:"uid"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	Limits
}

// LimitChange sets limits of a directory, or of a user. What is nil stays.
type LimitChange struct {
	Path      string  `json:"path,omitempty"`
	UID       *uint32 `json:"uid,omitempty"` // then there is no path
	MaxBytes  *uint64 `json:"max_bytes,omitempty"`
	MaxInodes *uint64 `json:"max_inodes,omitempty"`
}

func (q *LimitChange) change(l *machine.Usage) {
	if q.MaxBytes != nil {
		l.Bytes = *q.MaxBytes
	}
	if q.MaxInodes != nil {
		l.Inodes = *q.MaxInodes
	}
}

func (s *Server) filesystemSpace(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	path := r.URL.Query().Get("path")
	x, err := c.Space(r.Context(), f, path)
	return Space{path, x.Used.Bytes, x.Used.Inodes, Limits{x.Limit.Bytes, x.Limit.Inodes}}, err
}

func (s *Server) filesystemUsers(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	all, err := c.Users(r.Context(), f)
	out := []UserSpace{}
	for _, u := range all {
		out = append(out, UserSpace{u.UID, u.Used.Bytes, u.Used.Inodes, Limits{u.Limit.Bytes, u.Limit.Inodes}})
	}
	return out, err
}

func (s *Server) limitFilesystem(r *http.Request) (any, error) {
	var q LimitChange
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	if q.UID != nil && q.Path != "" {
		return nil, store.Errorf(store.KindInvalid, "set limit", "a user's limit is for the whole filesystem; leave the path out")
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	if q.UID != nil {
		return OK{true}, c.LimitUser(r.Context(), f, *q.UID, q.change)
	}
	return OK{true}, c.Limit(r.Context(), f, q.Path, q.change)
}
