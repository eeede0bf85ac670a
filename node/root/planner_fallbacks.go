package root

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// recordFallbacks stores which fallback groups have held data. When all disks of a fallback
// group are lost, only this tells that it was empty.
func (p *Planner) recordFallbacks(ctx context.Context) error {
	view := p.client.view
	recorded := view.Cluster().UsedFallbacks
	reported := p.server.beats.usedFallbacks()
	if len(recorded)+len(reported) == 0 {
		return nil
	}
	var used []uint32
	for _, pg := range view.PGs() {
		if pg.Class == placement.PGFallback && (reported[pg.ID] || slices.Contains(recorded, uint32(pg.ID))) {
			used = append(used, uint32(pg.ID))
		}
	}
	if slices.Equal(used, recorded) {
		return nil
	}
	return p.client.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_UsedFallbacks{UsedFallbacks: &pb.UsedFallbacks{Pgs: used}}}, nil)
}

func (ch *change) setUsedFallbacks(pgs []uint32) error {
	var c pb.ClusterRow
	if _, err := ch.get(keyCluster, &c); err != nil {
		return err
	}
	c.UsedFallbacks = pgs
	ch.put(keyCluster, &c)
	return nil
}
