// Package node puts one node of a cluster together: its identity, its replicas
// of the Raft groups, its disks, its view of the cluster, and the clients that
// make a [store.Store] of it. It decides nothing itself; what each part
// promises stands in that part's package.
//
// # Parts
//
// [Node] starts and stops these types. Each has its own state; they share a member, which is the
// configuration, the identity and the way to the root group.
//
//   - identityStore changes DIR/node.json (identity_store.go).
//   - identityGuard detects clones and old images (identity_guard.go, handshake.go, checkpoint.go).
//   - diskSet opens, watches and registers the data disks (disks.go, disk_*.go).
//   - metaMirror mirrors the metadata of a sole voter (mirroring.go, mirror_*.go).
//   - certificates signs, renews and rotates (ca.go, renew*.go).
//   - joining issues tokens and admits nodes (join*.go).
//
// # Life
//
// [Found] makes the first node's identity, [Join] or [Node.Invite] that of any
// other. [Open] starts a node that has an identity: first what serves others
// and needs no quorum (Raft replicas, shards), then what needs the root: the
// registration of the node and its disks, a writer number, and the services. A
// node that restarts while the root has no quorum therefore serves its shards
// and votes at once. With a read quorum it also starts its services, under a spare
// writer number, and registers when there is a majority.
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
// A log that is gone may only be unmounted. If DIR/meta was a mount point, the node does not
// start. Otherwise it remembers its former incarnation until the new one is registered, and
// goes back to it if that log turns up.
//
// # Disks
//
// The node's row in the root group says which disk belongs at each configured path. An empty
// path is formatted in three cases only: it never had a disk and the node lacks none; by
// [Node.ReplaceDisk]; at a start with format_empty_disks. Otherwise it is a missing disk, and
// nothing is written there. Paths are watched: a disk that is unmounted is closed, and one that
// appears is opened. A disk is known by its UUID, so the disks of a node may swap paths. A disk
// of another cluster is never opened. One of another node is taken over only at a new path, and
// only if that node does not use it. A disk that is marked as failed is opened only by
// [Node.ReopenDisk]; one that was short of a resource is reopened as soon as that has passed.
// The mark is in the superblock and, because a failed device may refuse that, in the node's identity.
//
// A process calls [Reserve] before it changes a node's directory or disks.
//
// # Clones and old images
//
// Each process has a random run number. Two processes exchange Raft calls only after a
// handshake, and a node registers only after one with a replica of the root group.
//
// The peer first asks who answers at the node's registered address. If that is another run, the
// caller is a clone: it is rejected and stops. If nothing answers but the root's leader has heard
// the node lately, the caller waits.
//
// Then both compare counters. A node keeps one for each fellow member of its groups in
// DIR/peers.json. It advances them after a handshake, while its log grows, and when it stops:
// first durably, then it announces them, and the peer keeps the highest. So a node that is
// behind a peer's memory of it was rolled back. It leaves Raft at once, and when each of its
// groups has a leader without it, it discards its log and restarts as a new incarnation. The
// same happens if the root group names a later incarnation. A peer can only witness what it was
// told: an image that was taken after the peer went down, or within the last half second before
// a crash, looks current to it.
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
//
// # Map of the folder
//
// The folder is the storage engine, on floor 3 (see docs/architecture.md). It implements the store
// interfaces and imports no service. Start with blob for data and with meta for metadata;
// docs/internals/blobs.md and docs/internals/metadata.md give the reasons for the design.
//
// Metadata:
//
//	raftlog         the Raft log that all groups of a node share
//	raftgroup       many Raft groups on one log and one Pebble database
//	pebbleerr       messages about damaged Pebble files
//	pebblesched     schedules Pebble's compactions without a timer
//	leader          finds and calls the leader of a group
//	root            the root group: cluster map, name registry, liveness and the planner
//	meta            the metadata groups, which run the services' state machines
//	ranges          adds metadata groups, and splits, moves and merges ranges
//	mirror          a second copy of a sole voter's metadata, on a data disk
//	recovery        makes a working cluster from the nodes that remain
//	backup          takes, schedules and reads metadata backups
//	offsite         off-site backups: target, archive, upload, verify, expire, restore, pointstore and record
//
// Data:
//
//	blob            erasure coding, and the writing and reading of shards
//	data            serves the shards of a node's disks
//	data/disk       the segments and the index of one disk
//	journal         serves the volume journals of a node's disks
//	journal/holder  the journal files of one disk
//
// Background work:
//
//	fill            backfill: repair, drain, rebalancing and re-encoding
//	worker          garbage collection and the repair backlog
//	scrub           finds damage in shards, journals and metadata
//	writeprobe      finds disks that complete no writes
//	space           measures writable capacity
//	topology        checks and tracks an operator's plans
//	health          computes status and diagnoses
//	progress        measures how far background work has come
//
// Process:
//
//	config          the settings of a node
//	pki             the cluster CA, node certificates and join tokens
//	fabric          the RPC transport between nodes
//	route           probes of the links between nodes, and calls around those that fail
//	rpc             a typed client and server for each call, generated from proto/
//	dispatch        assigns the services' background jobs to nodes
//	peers           calls between service instances, over that transport
//	clock           cluster time
//	local           all nodes in one process, for `cairn dev`
//	testcluster     in-process clusters for tests
package node
