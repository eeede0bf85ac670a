// Package fill puts shards where the map says they belong: one shard that is
// owed, or a whole slot of a placement group that has changed hands. It runs on
// the node that has the disk to be filled. Repair, drain and rebalancing are all
// this one mechanism.
//
// # A slot, step by step
//
// The root's row of a group says that slot i is at disk b now and was at disk a
// (prev[i]; a may be lost). The node of b sees that in its map and:
//
//  1. sends Fence(pg, gen) to every holder and to a. From then on they refuse
//     writes under an older row, so that what is written under it is either in
//     their lists or refused. Holders that do not answer are skipped; what they
//     accept in ignorance is found when the receipt's generation is compared at
//     commit (package meta) and by the comparison of indexes.
//  2. merges the lists of all that answer, by blob, and brings
//     each blob's shard i to b: copied from a, or computed from k others. A
//     shard that is there already costs one look-up. A cursor in b's index follows,
//     up to the first blob that stops the slot and only if no blob can be unlisted. It
//     holds for one generation of the row: under another, b may have been no holder
//     in between.
//  3. passes over a blob that cannot be rebuilt if its owner does not refer to
//     it: that is a put in flight or one that failed. The owner's group keeps
//     in its log that it was asked, so that, if the blob is committed later by a
//     receipt that is older than the row, the debt is recorded with it.
//     A blob that is referred to and has too few shards now stops the slot: it
//     is tried again a little later. The same holds for one that may have been
//     acknowledged and that a volume's journal may name.
//     So do disks that do not answer, may come back, and could have a blob that
//     no other disk has: what is listed is brought in without waiting for them.
//     If so many disks are marked out that a blob can be on none of the others, the
//     lists prove nothing. The slot is then checked against all references in the
//     metadata, and stays incomplete until each referenced blob is back or deleted. So the
//     row keeps naming the lost disk, status keeps reporting it, and if it returns,
//     readers find its shards at once.
//  4. clears prev[i] by compare-and-swap. Only now may a drop its copies.
//
// Crashes: b dies: it goes on behind its cursor, or the planner gives the slot to c and a
// stays prev. a dies: the shards are computed instead. The root's leader dies:
// the state is the row. Nothing is ever removed before it is complete elsewhere
// (invariant 17).
//
// If b is full, the planner gives the slot to c and keeps b in the row as an interim disk, which is
// fenced, listed and read like a. Without a c it exchanges a and b, and a fills itself from b.
//
// # Re-encoding
//
// A row with a target is a job for the node of one target disk: it fences all holders,
// writes each listed blob to the target, behind a cursor and within that disk's budget, and
// switches the row by compare-and-swap. Until then the old encoding alone is read and
// repaired; afterwards its shards are strays. A crash repeats writes of the same bytes. See
// docs/internals/placement.md.
//
// # Damage
//
// A shard that fails its checksum is marked by its disk when it is read, and the
// reader gets its bytes from the others. The node looks for marks on its disks
// every 15 seconds, and when package scrub has made one, and replaces those shards.
// A blob with too few good shards is reported as lost, and tried again all the same.
//
// Not so a remnant. An acknowledged blob has shards or marks in k+1 slots at least, and no
// fill ends without it. One that has them in fewer, silent disks counted in, is of a put
// that failed or was deleted, unless a header is left and its owner refers to it. Its marks
// are dropped, never a shard that can be read: else they would call for repair, and without
// a header stop every fill of the group, for ever. A blob without a header is also a remnant
// if any disk has its tombstone, and every disk that counts has answered.
//
// # Tombstones
//
// A restore or a recovery can discard a deletion, and the disks that carried it out keep their
// tombstones. So a tombstone alone ends no fill, debt or re-encoding of a blob. If the disk to be
// filled has one, the blob's owner is asked, and the tombstone is dropped if it refers to the blob.
//
// # Pace
//
// Each disk fills two slots at a time: first of the groups that can lose fewest more
// shards, then those that have waited longest, then those that leave a crowded zone.
// Each disk and the node have a budget in bytes a second. Heartbeats tell how the p99 of
// the cluster's puts and gets compares with the usual one; the budgets follow that by
// additive increase and multiplicative decrease. A group that can lose one more shard at
// most is never held back.
package fill
