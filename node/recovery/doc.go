// Package recovery makes a working cluster from the nodes that remain when others are lost for
// good. Any survivor coordinates it, without a quorum.
//
// [Cluster.Recover] takes these steps:
//
//  1. It inspects every survivor. All must respond, and no lost node may respond to any of them.
//  2. Every survivor durably fences the lost nodes. From then on the survivors' logs get no entry
//     from them and acknowledge none to them.
//  3. It inspects again. If the root group has no majority, its most advanced replica appends a
//     configuration of the surviving voters, in a term above all of theirs, and calls an election.
//  4. Every survivor loads the map from the root group's leader.
//  5. The metadata groups follow as in 3: first those that have lost nothing, then the others.
//  6. The root group removes the lost nodes and marks their disks out. Repair and the choice of
//     new voters are the planner's ordinary work.
//  7. If a group has lost a step of a move, each range goes to the group with its newest rows.
//
// # Journals
//
// The plan asks a survivor with the most advanced log of each group for the journal segments in its
// rows and in its unapplied entries. One replica of an open segment has all flushed writes. A sealed
// segment may have ended without a replica, so its last record is read. A segment of which the
// survivors show neither counts as lost, and so does a group that cannot be asked.
//
// # Generations
//
// If any group may have lost entries, the recovery begins a generation ([store.Era]) above all that
// a survivor knows, and each survivor records it in step 2. From then on it takes no Raft call of
// another generation, whether or not it knows the caller. A command then moves a group's counters
// past the numbers of the lost entries. It is appended together with the new configuration and before
// it, so no leader can issue a number first. A group that has kept its majority gets it from its leader.
// The root group's command also holds garbage collection, and step 4 brings that to every node
// before a metadata group with a shortened log can call a blob dead.
//
// The root group's command also raises a cluster below version 4 to that version.
//
// # Crashes
//
// After a crash the next run starts over: a fence is repeated, and a group whose configuration was
// replaced has the most advanced log and a majority. While a group with a shortened log is left, the
// next run begins another generation. Once none is left, every group that needs the command has it,
// because those groups come last.
package recovery
