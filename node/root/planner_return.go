package root

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// MarkReplaced marks a disk out whose path has a new disk, so that its rebuild begins at once.
// The planner takes it in again if it returns.
func (c *Client) MarkReplaced(ctx context.Context, id placement.DiskID) error {
	if d := c.view.Disk(id); !placement.AdminState(d.GetAdmin()).Counted() && !replaceable(d) {
		return nil
	}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{
		SetDisk: &pb.SetDisk{Disk: uint32(id), Admin: uint32(placement.DiskOut), Reason: replacedReason},
	}}, nil)
}

// replaceable reports whether a disk is marked out, by the planner or an operator, and not yet given up.
func replaceable(d *pb.DiskRow) bool {
	return placement.AdminState(d.GetAdmin()) == placement.DiskOut && d.Reason != replacedReason && d.Reason != RemovedReason
}

// recordsReplacement reports whether a command turns a disk that is marked out into one
// that an operator has replaced.
func (ch *change) recordsReplacement(d *pb.DiskRow, s *pb.SetDisk) (bool, error) {
	if s.Reason != replacedReason || !replaceable(d) {
		return false, nil
	}
	return ch.sinceVersion4()
}

// retiresReturnedDisk reports whether a command would retire a disk that was marked in after the
// planner had decided.
func (ch *change) retiresReturnedDisk(d *pb.DiskRow, s *pb.SetDisk) (bool, error) {
	if placement.AdminState(s.Admin) != placement.DiskRetired || !placement.AdminState(d.Admin).Counted() {
		return false, nil
	}
	return ch.sinceVersion4()
}

// stillReplaced reports whether a replaced disk is open at none of its node's paths. A heartbeat
// that names it is then older than the replacement.
func (p *Planner) stillReplaced(d *pb.DiskRow) bool {
	paths := p.client.view.Node(placement.NodeID(d.Node)).GetPaths()
	return d.Reason == replacedReason && !slices.ContainsFunc(paths, func(at *pb.DiskPath) bool {
		return at.Problem == "" && bytes.Equal(at.Uuid, d.Uuid)
	})
}

// awaited reports whether a path of its node still waits for a disk. Such a disk is not retired: it
// may hold the last copy of a volume's journal, which the next owner would then give up.
func (p *Planner) awaited(d *pb.DiskRow) bool {
	paths := p.client.view.Node(placement.NodeID(d.Node)).GetPaths()
	return slices.ContainsFunc(paths, func(at *pb.DiskPath) bool { return bytes.Equal(at.Uuid, d.Uuid) })
}

// reverseMoves turns around the moves whose target is lost and whose source is usable, unless
// moves gives them another target. That happens when a replaced disk returns to its path and
// the cluster has no third disk. The lost target becomes the slot's previous disk, so that what
// was written to it is not forgotten.
func (p *Planner) reverseMoves(ctx context.Context, topo *placement.Topology, moves []placement.Move) error {
	for _, pg := range p.client.view.PGs() {
		if pg.Moving() == 0 || slices.ContainsFunc(moves, func(m placement.Move) bool { return m.PG == pg.ID }) {
			continue
		}
		for slot, target := range pg.Holders {
			source := usableSource(topo, pg, slot, p.noTarget)
			if source == 0 || topo.Counted(target) {
				continue
			}
			next, err := pg.Reversed(slot, source)
			if err != nil {
				return err
			}
			p.log.Info("placement group moves back", "pg", pg.ID, "slot", slot, "from", target, "to", source)
			if err := p.client.SetPG(ctx, &next); err != nil && !store.Is(err, store.KindConflict) {
				return err
			}
			break
		}
	}
	return nil
}

// withoutSources reports whether too many disks of a group are marked out to rebuild it. Its
// backfill may wait for ever, and must not use up the room of those that can finish.
func (p *Planner) withoutSources(topo *placement.Topology, pg *placement.PG) bool {
	policy := p.client.view.Policy(pg.Policy)
	return policy != nil && placement.Redundancy(topo, *policy, pg) < 0
}
