package admin

// Open reports whether the API needs no credentials, as that of a dev cluster on loopback.
func (s *Server) Open() bool { return s.open }
