package server

import (
	"context"

	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/server/keyguard"
	"github.com/cairn-storage/cairn/store"
)

func (s *Server) guardRootKeys() *keyguard.Guard {
	cfg := keyguard.Config{
		Keys: s.cfg.RootKeys, ClusterKey: s.node.ClusterKey(), Lost: s.cfg.Settings.Encryption.LostKeys,
		Registry: s.node.Root().View(), Logger: s.cfg.Logger,
	}
	if s.cfg.Dev == nil { // the nodes of a dev cluster share one ring
		cfg.Peers = keyguard.PeersOf(s.node)
	}
	return keyguard.New(cfg)
}

// keyGeneration implements kms.Generation.
func (s *Server) keyGeneration() store.Era {
	return store.Era(s.node.Root().View().Cluster().GetEra())
}

// atRoot binds a call to the root client of a node that is running when the call is made.
func (s *Server) atRoot(call func(*root.Client, context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		nodes := s.cfg.Nodes()
		if len(nodes) == 0 {
			return ErrNoNode
		}
		return call(nodes[0].Root(), ctx)
	}
}

func (s *Server) reportRootKeys(r *pb.ReportReply) { r.RootKeys = s.rootKeys.Report() }
