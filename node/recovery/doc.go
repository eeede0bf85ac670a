// Package recovery makes a working cluster from the nodes that remain when others are lost for
// good. Any survivor coordinates it, without a quorum.
//
// [Cluster.Recover] takes these steps:
//
//  1. It inspects every survivor. All must respond, and no lost node may respond to any of them.
//  2. Every survivor durably fences the lost nodes. From then on the survivors' logs get no entry
//     from them and acknowledge none to them.
//  3. It inspects again. In each group without a majority, the most advanced replica appends a
//     configuration of the surviving voters, in a term above all of theirs, and calls an election.
//  4. The root group removes the lost nodes and marks their disks out. Repair and the choice of
//     new voters are the planner's ordinary work.
//  5. If a group has lost a step of a move, each range goes to the group with its newest rows.
//
// No state is kept between the steps. After a crash the next run starts over: a fence is
// repeated, and a group whose configuration was replaced has the most advanced log and a majority.
package recovery
