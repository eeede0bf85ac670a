package admin

import "net/http"

func (s *Server) load(r *http.Request) (any, error) {
	return s.cfg.Inspector.Load(r.Context()), nil
}

func (s *Server) diagnostics(r *http.Request) (any, error) {
	return s.cfg.Inspector.Diagnostics(r.Context(), r.PathValue("name"))
}
