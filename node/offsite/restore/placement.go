package restore

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// groupsPerCommand bounds the placement groups in a command of the root group.
const groupsPerCommand = 2000

// addPlacementGroups creates the placement groups of an old map that the cluster does not have yet.
// Its own are numbered in a later generation.
func (c Cluster) addPlacementGroups(ctx context.Context, old *root.View) error {
	if err := c.Root.Sync(ctx); err != nil {
		return err
	}
	view := c.Root.View()
	topology, err := view.Topology()
	if err != nil {
		return err
	}
	wanted := map[placement.Policy][]placement.PGID{}
	for _, pg := range old.PGs() {
		if view.PG(pg.ID) == nil {
			policy := successor(old.Policy(pg.Policy), old.Policies(), view.Policies())
			wanted[policy] = append(wanted[policy], pg.ID)
		}
	}
	for policy, ids := range wanted {
		built, err := placement.BuildClass(topology, policy, placement.PGNormal, len(ids), 1)
		if err != nil {
			return err
		}
		for i := range built {
			built[i].ID = ids[i]
		}
		_, rows := root.EncodePlacement(nil, built)
		for some := range slices.Chunk(rows, groupsPerCommand) {
			if err := c.Root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetPgs{SetPgs: &pb.SetPGs{Pgs: some}}}, nil); err != nil {
				return err
			}
		}
	}
	return c.Root.Sync(ctx)
}

// successor returns the new policy for the blobs of an old one. Copies stay copies only if the old
// cluster kept its large blobs elsewhere.
func successor(p *placement.Policy, old, current []placement.Policy) placement.Policy {
	size := store.MaxBlob
	if large, _ := placement.Select(old, p.Class, size); p.K == 1 && large.K > 1 {
		size = 1
	}
	next, _ := placement.Select(current, p.Class, size) // the standard class stands in for any other
	return next
}

// Shortfall returns how many bytes a point has beyond the room of a cluster that has loaded none of it,
// and else 0. It is an estimate, because a point also lists blobs that were deleted since its bases.
func (c Cluster) Shortfall(ctx context.Context, from *archive.Contents) int64 {
	begun := slices.ContainsFunc(from.Map.PGs(), func(pg *placement.PG) bool { return c.Root.View().PG(pg.ID) != nil })
	if begun {
		return 0
	}
	space := c.Blobs.Space(ctx, 0, capacity.Current)
	if !space.Known {
		return 0
	}
	return max(from.BlobBytes-int64(space.Writable), 0)
}
