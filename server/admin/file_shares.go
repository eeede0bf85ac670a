package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/share"
)

func (s *Server) listShares(r *http.Request) (any, error) {
	_, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	all, err := share.List(f)
	out := []client.Share{}
	for _, x := range all {
		out = append(out, client.Share(x))
	}
	return out, err
}

func (s *Server) createShare(r *http.Request) (any, error) {
	var q client.CreateShareRequest
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	spec := share.Spec{Name: q.Name, MaxBytes: q.MaxBytes, Origin: q.Origin}
	if q.From != nil {
		if spec.From, err = findInScope(r, c, q.From.Filesystem); err != nil {
			return nil, err
		}
		spec.Snapshot, spec.Path = q.From.Snapshot, q.From.Path
	}
	x, err := c.Shares.Create(r.Context(), f, spec)
	return client.Share(x), err
}

func (s *Server) deleteShare(r *http.Request) (any, error) {
	c, f, err := s.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	if r.URL.Query().Get("if_unused") == "true" {
		if err := c.Shares.CheckUnused(r.Context(), f, r.PathValue("share")); err != nil {
			return nil, err
		}
	}
	return OK{true}, c.Shares.Delete(r.Context(), f, r.PathValue("share"))
}
