package node

import (
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
)

// RestoreTarget returns what loads an off-site point into the cluster of a node that is ready.
func RestoreTarget(n *Node) restore.Cluster {
	return restore.Cluster{Root: n.root, Rows: n.rows, Blobs: n.blobs, Machines: n.opts.Machines, Dir: n.cfg.Dir, SigningKey: n.id.SigningKey}
}

// OffsiteKeys returns the keys of the off-site backups of a node's cluster.
func OffsiteKeys(n *Node) (record.Keys, error) { return record.KeysOf(n.root.View(), n.clusterKey()) }

// slowdownOf returns the p99 of a node's clients, in percent of that without repairs and backups.
func slowdownOf(n *Node) uint32 {
	if state, _ := record.Of(n.root.View()); state.Running != nil && n.Now().Before(state.Lease.Until) {
		return n.blobs.SlowdownDuringBackup()
	}
	return n.blobs.Slowdown()
}

// inherit gives a new cluster the key and the generation of the restore that is ordered in dir, if any.
func (id *Identity) inherit(dir string) error {
	order, err := restore.LoadOrder(dir)
	if err != nil || order == nil {
		return err
	}
	keys, err := order.Keys()
	id.SigningKey = id.ClusterKey // which is new
	id.ClusterKey = keys.Cluster[:]
	id.Era = order.Era
	return err
}
