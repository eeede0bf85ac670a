// Package topology judges what an operator wants of a cluster's nodes and disks
// ([Propose]), and tells how far that is ([Follow]). Both compute from [health.Facts]
// and change nothing; the root's planner does the work.
//
// # A plan
//
// What is stored is the goal, not the moves: one row of the root that names the nodes
// and disks which are to hold nothing. Until no move is left, the planner computes the
// next ones from the placement groups as they are, so a new leader needs nothing from
// the old one, and a repair in between spoils nothing. Moves are begun and counted in
// one command, which fails if the plan was replaced. Each is a fill (package fill), one
// at a time in a group: the old disk counts until the new one is complete. None begins
// while a disk that is in is silent, a repair has yet to begin, or the rest of the plan
// has become unsafe.
//
// # Policies
//
// A plan of [Reencode] also opens new policies and seals those they replace. It is not done,
// nor is a plan that takes over from it, until no group is of a sealed one.
//
// # Shrinking
//
// [ProposeOrShrink] replaces the policies whose groups cannot leave the drained disks, or would
// survive less. Those groups are not moved but re-encoded onto the disks that stay. Such a plan
// lists its losses of protection, and is applied only with consent if there are any.
//
// # Votes
//
// The planner gives no vote to a node that a plan drains (see root.Electorate). A plan
// only predicts where the votes go, and names the successor that the operator prefers.
//
// # Safe to switch off
//
// This is never stored. It holds of a disk that takes no new groups or journals, that
// no placement group and no volume's journal names, when no blob from before the end of
// the moves lacks a shard; of a node when it holds of its disks, and each group's leader
// says that the node has no vote. What cannot be found out counts against it.
package topology
