package recovery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// carryOut takes the steps from 2 on; see the package comment.
func (r *run) carryOut(ctx context.Context) error {
	if _, err := callAll(ctx, r, rpc.RecoveryFence); err != nil {
		return err
	}
	r.Killpoint.At("recover/fenced")
	shortened := func(g Group) bool { return !g.isRoot() && slices.Contains(r.gen.salvaged, g.id) }
	intact := func(g Group) bool { return !g.isRoot() && !shortened(g) }
	for _, stage := range []func(Group) bool{Group.isRoot, intact, shortened} {
		if err := r.restoreGroups(ctx, stage); err != nil {
			return err
		}
	}
	r.Killpoint.At("recover/elected")
	view := r.Root.View()
	known := slices.DeleteFunc(slices.Clone(r.lost), func(id uint32) bool { return view.Node(placement.NodeID(id)) == nil })
	if err := r.Root.RemoveNodes(ctx, known); err != nil {
		return err
	}
	return r.RepairRanges(ctx)
}

// restoreGroups returns when each selected group has a leader and has begun the generation.
func (r *run) restoreGroups(ctx context.Context, selected func(Group) bool) error {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	for {
		groups, err := r.inspect(ctx)
		if err != nil {
			return err
		}
		var waiting error
		for _, g := range groups {
			if !selected(g) {
				continue
			}
			if g.Action == Missing || g.salvaged() && !slices.Contains(r.gen.salvaged, g.id) {
				return store.Errorf(store.KindConflict, "replace voters", "group %s has lost replicas since the plan was made", g.Name)
			}
			err := r.restoreGroup(ctx, g)
			if err != nil && !transient(err) {
				return err
			}
			if err != nil {
				waiting = fmt.Errorf("group %s: %w", g.Name, err)
			}
		}
		if waiting == nil {
			return nil
		}
		if retry.Sleep(ctx, 200*time.Millisecond) != nil {
			return store.Errorf(store.KindTimeout, "wait for leaders", "%w", waiting)
		}
	}
}

var errNoLeader = store.Errorf(store.KindUnavailable, "elect a leader", "it has none yet")

// transient reports whether the next inspection may find a group further on. A conflict means that
// a log has changed.
func transient(err error) bool {
	return slices.Contains([]store.ErrKind{store.KindUnavailable, store.KindTimeout, store.KindMoved, store.KindConflict}, store.KindOf(err))
}

// restoreGroup takes the next step for a group. It returns nil if that was the last.
func (r *run) restoreGroup(ctx context.Context, g Group) (err error) {
	g.force.Command, err = r.command(ctx, g)
	if err != nil {
		return err
	}
	if g.Action != Keep {
		if _, err := call(ctx, r.Fabric, g.source, rpc.RecoveryForce, g.force); err != nil {
			return err
		}
		return errNoLeader
	}
	if g.leader == 0 {
		return errNoLeader
	}
	if g.force.Command != nil { // after a forced one, this only waits until that is applied
		if _, err := call(ctx, r.Fabric, g.leader, rpc.RecoveryPropose, &pb.GroupCommand{Group: g.id, Command: g.force.Command}); err != nil {
			return err
		}
	}
	if g.isRoot() {
		return r.reloadMaps(ctx, g.leader)
	}
	return nil
}

// reloadMaps has the survivors load the map. It does so in every run, because an earlier one may
// have begun a generation and stopped.
func (r *run) reloadMaps(ctx context.Context, leader uint32) error {
	var calls errgroup.Group
	for _, node := range r.survivors {
		calls.Go(func() error {
			_, err := call(ctx, r.Fabric, node, rpc.RecoveryReload, &pb.RootReplica{Node: leader})
			return err
		})
	}
	return calls.Wait()
}
