package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
)

func (s *Server) bucketReplication(r *http.Request) (any, error) {
	n, err := s.firstReady()
	if err != nil {
		return nil, err
	}
	b, err := bucket.NewRegistry(n.Store()).Read(r.Context(), r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	return replication.StatusOf(r.Context(), machine.NewClient(n.Store()), b, clustertime.Now())
}

func (s *Server) retryReplication(r *http.Request) (any, error) {
	g, err := s.bucketGateway()
	if err != nil {
		return nil, err
	}
	return g.RetryReplication(r.Context(), r.PathValue("bucket"), r.URL.Query().Get("after"))
}
