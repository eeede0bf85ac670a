package server

import "github.com/cairn-storage/cairn/server/inspect"

// startInspector lets the admin API of any node inspect this process, also if it has no admin
// API itself. The nodes of a dev cluster are one process, so they have no one to ask.
func (s *Server) startInspector() *inspect.Inspector {
	cfg := inspect.Config{Settings: s.cfg.Settings, Gatherer: s.metrics, Log: s.cfg.RecentLog}
	if s.cfg.Engine == Engine(s.node) {
		cfg.Node = s.node
	}
	return inspect.New(cfg)
}
