// Package meta hosts metadata: it owns ranges of keys, runs the services'
// machines on them, and keeps the two lists that tie rows to blobs: the delete
// queue and the owed shards. It knows nothing of S3, disks or files.
//
// # Parts
//
// A metadata group is a Raft group (package raftgroup) with the state machine
// in fsm.go. It owns ranges: intervals of keys of one namespace. It runs a
// command or a query only while it serves the key (invariant 5).
// Ranges are handed out by the root: the command that creates a bucket also
// creates its range and names a group. The group learns of it when the first
// command arrives: it answers "unknown range" and the sender proposes Adopt.
// A group adopts a namespace once, so a late duplicate cannot revive a range
// that moved away.
//
// A [Client] is the [store.Rows] of a node: it finds range and leader and
// retries with the same (client, seq) until there is an answer. A [Server]
// holds the node's replicas and serves the calls.
//
// # How ranges change
//
// The root's directory decides, and each change raises the namespace's version.
// A group follows with Reshape, which brings it a later version than it has; its
// leader's [RangeReconciler] sees to that. So a split or a merge is one command of the
// root, and no request waits for it. A move has these steps (move.go):
//
//  1. The root notes the target. That version names the attempt.
//  2. Both groups reshape. The target has an empty, receiving range.
//  3. The source's leader copies the rows, and then what has changed, until
//     that is little. It also copies the group's kept replies, and its rows
//     about blobs (handover.go).
//  4. The source freezes the range. Requests wait.
//  5. The target gets the last changes, and has received the range.
//  6. The root gives the range to the target. This is the decision.
//  7. The target reshapes and serves. The source reshapes and drops its rows.
//
// After an error before 6, the root takes the target off the range, and the
// reshapes thaw the source and empty the target. A new leader of the source
// begins again at 1: the earlier attempt can then no longer ingest, freeze or
// commit. After 6 each reconciler does its part of 7 by itself.
//
// # How a row comes to refer to a blob
//
//  1. The gateway puts the blob; the receipt says which shards are owed.
//  2. Run carries the machine's command and the receipts. Before it proposes,
//     the leader compares each receipt's generation with its own map and adds
//     the slots that changed hands since: those shards may be at a disk that
//     is no holder any more. A false alarm costs one existence check. Its map
//     may be old as well: what a fill passed over is in the log (owing.go).
//  3. Apply: the age fence (a blob of 12 hours or more is refused), the rows,
//     the owed shards, and the deletion of what was replaced, all in one entry.
//
// A gateway that dies before 3 leaves an orphan. The scan asks Resolve, an
// entry of the same log, a day later: an earlier reference is seen, a later one
// fails at the fence, which stays closed even if group time is rewound (rewind.go).
// A machine may keep blobs that something outside its rows names ([store.Keeper]).
//
// # Queries that wait
//
// A query can wait until a command has something to tell it ([store.Waiter]), at the leader, outside of
// any snapshot (package bells). It is read again when such a command has become visible, and when
// this replica begins or ceases to lead: then the answer is who does.
//
// # Crashes
//
// The state machine has no state outside its rows and its effects are one
// Pebble batch with the applied index, so a restart continues exactly behind
// the last applied entry. The delete queue and the debts are worked off by the
// leader (package worker); every step of theirs is idempotent, so a second
// leader that believes in itself does no harm.
package meta
