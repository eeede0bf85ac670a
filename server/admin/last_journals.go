package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/store"
)

// neededJournals reads where the volumes' journals are now. Unlike a status, it uses no earlier scan.
func (s *Server) neededJournals(ctx context.Context, f *health.Facts) (health.VolumeJournals, error) {
	if f.Names["volumes"] == 0 {
		return nil, nil
	}
	const op = "look up the volumes' journals"
	v := s.block.Load()
	if v == nil {
		return nil, &store.Error{Op: op, Kind: store.KindUnavailable, Err: errors.New("this process does not serve volumes yet"), Hint: "try again in a few seconds"}
	}
	journals, err := v.NeededJournals(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", op, err)
	}
	return journals, nil
}

// lastJournalCopies names the volumes whose newest writes may be on the given nodes or disks only.
func (s *Server) lastJournalCopies(ctx context.Context, f *health.Facts, loss health.Loss) ([]string, error) {
	journals, err := s.neededJournals(ctx, f)
	return f.LastJournalCopies(journals, loss), err
}

// checkJournals is the part of a restore check that no blob shows: the volumes whose journals cannot
// be read, and those that went on without some writes.
func (s *Server) checkJournals(ctx context.Context, n *node.Node, send func(CheckLine) error) error {
	f := health.Collect(ctx, n.Fabric(), n.Root())
	journals, err := s.neededJournals(ctx, f)
	if err != nil || f.Names["volumes"] == 0 {
		return err
	}
	var line CheckLine
	for _, volume := range f.UnreadableJournals(journals) {
		line.Dangling = append(line.Dangling, backup.Dangling{In: volume, What: "its newest writes", Error: "too few replicas of its journal respond"})
	}
	_, line.Impaired, err = s.block.Load().UnreportedJournals(ctx, func(*control.Volume) bool { return true })
	if err != nil || len(line.Dangling)+len(line.Impaired) == 0 {
		return err
	}
	return send(line)
}
