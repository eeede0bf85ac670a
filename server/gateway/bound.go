package gateway

// Bound returns the address that the listener is bound to.
func (s *Server) Bound() string { return s.listener.Addr().String() }

// Bound returns the address that the NBD listener is bound to, or "" if there is none.
func (v *Volumes) Bound() string {
	if v.listener == nil {
		return ""
	}
	return v.listener.Addr().String()
}

// Bound returns the address that the listener for mounts is bound to, or "" if there is none.
func (f *Files) Bound() string {
	if f.server == nil {
		return ""
	}
	return f.server.Addr()
}
