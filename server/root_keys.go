package server

import (
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/server/keyguard"
)

func (s *Server) guardRootKeys() *keyguard.Guard {
	cfg := keyguard.Config{Keys: s.cfg.RootKeys, Registry: s.node.Root().View(), Logger: s.cfg.Logger}
	if s.cfg.Dev == nil { // the nodes of a dev cluster share one ring
		cfg.Peers = keyguard.PeersOf(s.node)
	}
	return keyguard.New(cfg)
}

func (s *Server) reportRootKeys(r *pb.ReportReply) { r.RootKeys = s.rootKeys.Report() }
