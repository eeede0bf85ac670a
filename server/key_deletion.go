package server

import "context"

// mayDestroyKeys implements kms.Service.MayDestroy. Data leaves a key before its deletion is
// scheduled, so it is enough that no recovery can undo what is committed now.
func (s *Server) mayDestroyKeys(ctx context.Context) error {
	nodes := s.cfg.Nodes()
	if len(nodes) == 0 {
		return ErrNoNode
	}
	return nodes[0].WaitIrreversible(ctx)
}
