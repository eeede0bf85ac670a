package admin

import "net/http"

func (s *Server) census(r *http.Request) (any, error) {
	n, err := s.firstReady()
	if err != nil {
		return nil, err
	}
	return n.Worker().Census(r.Context())
}
