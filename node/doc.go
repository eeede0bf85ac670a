// Package node puts one node of a cluster together: its identity, its replicas
// of the Raft groups, its disks, its view of the cluster, and the clients that
// make a [store.Store] of it. It decides nothing itself; what each part
// promises stands in that part's package.
//
// # Life
//
// [Found] makes the first node's identity, [Join] or [Node.Invite] that of any
// other. [Open] starts a node that has an identity: first what serves others
// and needs no quorum (Raft replicas, shards), then what needs the root: the
// registration of the node and its disks, a writer number, and the services. A
// node that restarts while the root has no quorum therefore serves its shards
// and votes at once, and the rest follows when there is one.
//
// # Lives
//
// A node keeps its number for ever. Raft knows it by an incarnation as well, which
// ends with the log in DIR/meta: an empty log that spoke for the old one would vote
// against what the old one had promised. Who the node is stands in DIR/node.json, so
// each may be lost without the other. The steps, each durable before the next:
//
//  1. node.json has a new incarnation, marked as fresh. It is made by [Found] or
//     [Join], or by Open if the log is gone; then it is not the founder's any more.
//  2. The log is made, with the incarnation in it.
//  3. The mark is taken away. The replicas start.
//
// A crash behind 1 or 2 leaves a fresh incarnation, which nobody has heard of: the
// next start makes its log or finds it. From 3 on a log that is missing is lost, and
// the node begins with 1. It registers anew, and the groups' leaders make it a learner
// and then a voter (see node/raftgroup). It finds them through the seeds, which are
// always the root's other replicas; without any, it had the only copy of the map, and
// does not start.
//
// If node.json is lost, the node joins again and DIR/meta must go: its log is another
// incarnation's, and is refused.
//
// [Node.Close] stops in the opposite order and flushes. [Node.Kill] stops like
// kill -9: what was not synced may be lost, and the next Open recovers.
//
// # Restoring
//
// [Restore] runs on each node by itself. What all must agree on, incarnations and a new
// CA, follows from the cluster's key, the backup and the era. The steps:
//
//  1. The node and the whole backup are checked. Nothing is written.
//  2. node.json has the new identity, marked as restoring. Open refuses it.
//  3. The disks are marked with the era, DIR/meta is emptied, the replicas are seeded.
//  4. The mark is taken from node.json.
//
// After a crash before 4 the incarnation has never spoken, so all may be done again. From
// 4 on the era is spent on this node.
package node
