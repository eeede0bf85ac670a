package server

import (
	"net/http"

	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/gateway"
)

// connectConsole gives the console the services, which have all started.
func (s *Server) connectConsole() {
	s.console.UseAnalyzer(gateway.NewAnalyzer(s.cfg.Settings.Region, s.iam, s.kms, s.s3, s.volumes, s.files))
	s.console.UseInspector(backend.NewInspector(s.cfg.Engine.Store(), s.iam, s.files.Catalog, s.bucketKeys))
	s.console.UseAWS(s.s3.Handler(), s.s3.URLAt)
	if s.files.Addr() != "" {
		s.console.UseMounts(s.files)
	}
}

// signpost returns the handler that sends browsers to the console, or nil if there is none.
func (s *Server) signpost() http.Handler {
	if s.admin == nil {
		return nil
	}
	return s.console.Signpost(s.admin.URL())
}
