// Package worker does what the leader of a metadata group owes its rows: it
// deletes blobs that nobody refers to any more, and brings in shards that were
// owed when a write was acknowledged. On the nodes' own disks it looks for
// orphans and for shards that belong elsewhere by now.
//
// # The delete queue
//
// A row falls due 15 minutes after its blob lost its last reference, and waits
// longer while any read that began before that runs anywhere (the read horizon,
// at most 24 hours). The leader then has the blob deleted at every holder of its
// placement group and at the disks its slots are leaving. The row ends then, and
// each present holder that did not confirm gets a row of its own, which waits for
// that disk alone: however long it is away, it holds up nothing else. Deletion
// leaves tombstones, which reject late writes of the blob. A tombstone does not prove that
// the blob is dead, because a restore or a recovery may have discarded the deletion.
//
// # When space is short
//
// While any disk is close to its reserve, rows do not wait until they are due. Each pass
// notes when it first saw a row, and asks all nodes for their running reads (package
// space). A blob is deleted once every read that began before that moment has ended or has
// named other blobs. Readers that announce nothing in time, such as mounts and the cached
// page maps of volumes, get [store.KindNotFound] and look the location up again; blob ids
// are never reused, so nobody reads wrong bytes. A new leader starts its notes afresh.
//
// # Packs
//
// The row of a pack's member deletes nothing: it has the pack examined (packs.go), as does the
// orphan scan. Small blobs that are kept as copies are packed (loose.go). See docs/internals/packs.md.
//
// # Debts
//
// A debt row lists the shards of a blob that were not written in time. The
// leader asks the nodes that should have them to get them, blobs with the least
// redundancy left first, among those the oldest. A row ends when its shards are there.
//
// # Orphans
//
// Each placement group's first live holder lists the shards of all of them once a day,
// takes the blobs older than 24 hours, and asks the key each was written for. Only a
// committed "dead" (see package meta) deletes one, once the reads that ran by then have
// ended. An owner that cannot be asked keeps its blobs. A scan that missed an owner or a
// live disk is repeated after 10 seconds, and then ever more rarely, up to every 10
// minutes.
//
// # Strays
//
// A disk that is no holder of a slot any more drops its shards of it after a
// quarter of an hour, also if it holds another slot of the group by then.
// The slot was complete elsewhere before, or it was given up
// for lost; as it may have been the last to have a blob, each shard that its
// holder lacks is written there before it is dropped here. If the holder has a tombstone,
// the blob's owner decides: the shard goes, or the tombstone does. After a re-encoding the old
// shards are strays too; each goes when its successor is listed, or its blob is dead.
//
// # After a restore or a recovery with loss
//
// Rows from a backup or from a shortened log are no proof that a blob is dead. Until an
// operator accepts them, nothing is deleted or dropped; debts are paid, and strays are copied
// home. What a scan found dead in an earlier generation is forgotten.
//
// # Two leaders, crashes
//
// Every step may be done twice: deleting a deleted blob, bringing in a shard
// that is there, ending a row that has ended. Nothing is remembered outside the
// rows. Each job fails closed: an error anywhere keeps the blob.
package worker
