package meta

import (
	"context"

	"github.com/cairn-storage/cairn/internal/version"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// checkVersion keeps a command out of the log while a replica may be too old to apply it. The
// sender's check is not enough: an older node forwards a newer mount's commands without knowing them.
func (s *Server) checkVersion(ctx context.Context, run *pb.MetaRun) error {
	gated, ok := s.machines[store.NS(run.Ns).Kind()].(version.Gated)
	if !ok || s.view.Version() >= version.Max {
		return nil
	}
	return s.Root.Require(ctx, "command", gated.Requires(run.Cmd))
}
