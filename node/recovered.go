package node

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/journal"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// savedKeysFile is the file in the node's directory for [root.SavedKeys].
const savedKeysFile = "saved-keys"

// serveRecovery lets the node take part in recoveries, and follows up on them and on restores.
func (n *Node) serveRecovery(ctx context.Context) {
	recovery.Survivor{
		Fabric: n.fabric, Root: n.root, Groups: n.Groups, GiveUp: n.giveUp, Era: n.stored.recordedEra,
		Machines: n.opts.Machines, Journals: journal.NewClient(n.fabric, n.root.View(), n.root.Live()),
		SavedKeys: root.ServeSavedKeys(n.root, n.rootServer, filepath.Join(n.cfg.Dir, savedKeysFile)),
	}.Serve()
	rpc.IdentityGivenUp.Handle(n.opts.Fabric, n.serveGivenUp)
	n.running.Go(func() { n.notifyGivenUp(ctx) })
	n.running.Go(func() { n.followSightings(ctx) })
	n.running.Go(func() { n.mustStart(ctx, n.followGenerations) })
	n.running.Go(func() { n.mustStart(ctx, n.watchRestoredDisks) })
	rpc.IdentityGeneration.HandleOpen(n.opts.Fabric, n.serveGeneration)
}

// ClusterIdentity returns the ID and generation of the node's cluster, also before the node has a map.
func (n *Node) ClusterIdentity() (id []byte, generation store.Era) {
	return n.id.Cluster, max(n.id.Era, store.Era(n.root.View().Cluster().GetEra()))
}

// followGenerations does what each new generation asks of a running node.
func (n *Node) followGenerations(ctx context.Context) error {
	select {
	case <-n.registered:
	case <-ctx.Done():
		return nil
	}
	var seen uint32
	newer := func(v *root.View) bool { return v.Cluster().Era > seen }
	for n.root.Wait(ctx, newer) == nil {
		seen = n.root.View().Cluster().Era
		if err := n.registerAgain(ctx); err != nil {
			return err
		}
		n.recordEra(store.Era(seen))
	}
	return nil
}

// recordEra marks the node and its disks as a restore does, so that no later restore or recovery
// uses the generation again.
func (n *Node) recordEra(era store.Era) {
	if recorded, err := n.stored.recordedEra(); err != nil || recorded < era {
		if err := n.stored.amend(func(id *Identity) { id.beginEra(era) }); err != nil {
			n.log.Warn("cannot record the generation", "err", err)
			return // disks that are ahead of the directory would keep it from starting
		}
	}
	for _, d := range n.Disks() {
		ours, seen, err := survivingDisks(&config.Config{Disks: []config.Disk{d}}, n.id)
		if err == nil && len(ours) > 0 && seen < era {
			err = durable.WriteFile(filepath.Join(d.Path, eraFile), fmt.Appendln(nil, era), 0o600)
		}
		if err != nil {
			n.log.Warn("cannot record the generation on a disk", "path", d.Path, "err", err)
		}
	}
}

// registerAgain registers the node and its disks if a recovery has lost the rows of any.
func (n *Node) registerAgain(ctx context.Context) error {
	view := n.root.View()
	complete := view.Node(n.id.Node) != nil
	for id := range n.disks.data.ByID() {
		complete = complete && view.Disk(id) != nil
	}
	if complete {
		return nil
	}
	if err := n.reclaimNumber(ctx); err != nil {
		return err
	}
	return n.disks.reregister(ctx)
}

// reclaimNumber registers a node under its own number if it joined in entries that a recovery lost.
func (n *Node) reclaimNumber(ctx context.Context) error {
	view := n.root.View()
	if view.Node(n.id.Node) != nil || view.Cluster().Era == 0 {
		return nil
	}
	if len(view.Nodes()) == 0 { // the founder of a cluster that restores an off-site point
		return nil
	}
	if n.stopIfLeftOut(view.Recovered()) {
		return n.expelledError(true)
	}
	row := nodeRow(n.cfg, n.id.Incarnation)
	row.Id = uint32(n.id.Node)
	for {
		err := n.root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Register{Register: &pb.RegisterNode{Node: row}}}, nil)
		if err == nil || ctx.Err() != nil || !retryable(err) {
			return err
		}
		n.noteQuorum(err)
		n.logWaiting(err)
		retry.Sleep(ctx, time.Second)
	}
}
