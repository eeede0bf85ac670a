package remote

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// limitSpace lowers the limit in the reply to a usage query to what the cluster can
// still store, so that df on a mount of any version shows it. Other replies are unchanged.
func (s *Server) limitSpace(ctx context.Context, fs store.NS, query, reply []byte) ([]byte, error) {
	if !machine.AsksSpace(query) {
		return reply, nil
	}
	room := capacity.Of(ctx, s.cfg.Store, fs, capacity.Recent)
	if !room.Known {
		return reply, nil
	}
	return machine.LimitSpace(reply, room.Writable)
}
