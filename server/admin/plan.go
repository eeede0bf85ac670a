package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/topology"
)

// currentFacts are facts with all that the root has committed: an old map could call a
// disk empty that has been given shards again.
func (s *Server) currentFacts(r *http.Request) (*health.Facts, *node.Node, error) {
	n, err := s.first()
	if err != nil {
		return nil, nil, err
	}
	if err := n.Root().Sync(r.Context()); err != nil {
		return nil, nil, err
	}
	return health.Collect(r.Context(), n.Fabric(), n.Root()), n, nil
}

func (s *Server) plan(apply bool) func(*http.Request) (any, error) {
	return func(r *http.Request) (any, error) {
		var change topology.Change
		if err := readBody(r, &change); err != nil {
			return nil, err
		}
		f, n, err := s.currentFacts(r)
		if err != nil {
			return nil, err
		}
		plan, err := topology.ProposeOrShrink(r.Context(), f, change, data.NewClient(n.Fabric()))
		if err == nil && apply {
			err = plan.CheckConsent(change)
		}
		if err == nil && apply {
			err = n.Root().Propose(r.Context(), plan.Command, nil)
		}
		return plan, err
	}
}

func (s *Server) reencode(apply bool) func(*http.Request) (any, error) {
	return func(r *http.Request) (any, error) {
		f, n, err := s.currentFacts(r)
		if err != nil {
			return nil, err
		}
		plan, err := topology.Reencode(r.Context(), f, data.NewClient(n.Fabric()))
		if err == nil && apply {
			err = n.Root().Propose(r.Context(), plan.Command, nil)
		}
		return plan, err
	}
}

func (s *Server) planProgress(r *http.Request) (any, error) {
	f, _, err := s.currentFacts(r)
	if err != nil {
		return nil, err
	}
	return topology.Follow(f, s.journals(r.Context())), nil
}

func (s *Server) journals(ctx context.Context) topology.Journals {
	return func(disks []uint32) ([]string, error) {
		v := s.block.Load()
		if v == nil {
			return nil, errors.New("this process does not serve volumes yet")
		}
		return v.JournalsOn(ctx, disks)
	}
}
