package admin

import (
	"cmp"
	"net/http"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// ServeBuckets lets the API create and delete buckets.
func (s *Server) ServeBuckets(g *gateway.Server) { s.s3.Store(g) }

func (s *Server) bucketGateway() (*gateway.Server, error) {
	if g := s.s3.Load(); g != nil {
		return g, nil
	}
	return nil, &store.Error{Op: "find buckets", Kind: store.KindUnavailable, Hint: "this node is not ready or does not serve S3; try another node"}
}

func (s *Server) bucketRegistry() (*bucket.Registry, error) {
	n, err := s.first()
	if err != nil {
		return nil, err
	}
	return bucket.NewRegistry(n.Root()), nil
}

func (s *Server) describeBuckets(r *http.Request) (any, error) {
	registry, err := s.bucketRegistry()
	if err != nil {
		return nil, err
	}
	names, err := s.accountNames(r.Context())
	if err != nil {
		return nil, err
	}
	all := []client.Bucket{}
	err = registry.Each(r.Context(), scopeOf(r), func(b *bucket.Bucket) error {
		if !inScope(r, b.Owner) {
			return nil
		}
		all = append(all, client.Bucket{Name: b.Name, Account: cmp.Or(names[b.Owner], b.Owner), Created: b.Created.Std().UTC()})
		return nil
	})
	return all, err
}

func (s *Server) createBucket(r *http.Request) (any, error) {
	var req client.CreateBucketRequest
	if err := readBody(r, &req); err != nil {
		return nil, err
	}
	g, err := s.bucketGateway()
	if err != nil {
		return nil, err
	}
	return nil, g.CreateBucket(audit.Quiet(r.Context()), req.Account, req.Name)
}

func (s *Server) deleteBucket(r *http.Request) (any, error) {
	g, err := s.bucketGateway()
	if err != nil {
		return nil, err
	}
	registry, err := s.bucketRegistry()
	if err != nil {
		return nil, err
	}
	b, err := registry.Read(r.Context(), r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	return nil, g.DeleteBucket(audit.Quiet(r.Context()), b.Owner, b.Name)
}
