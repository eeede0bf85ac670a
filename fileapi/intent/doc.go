// Package intent runs the commands and queries of a state machine whose rows lie in several ranges. It
// knows nothing of files, except that keys have [KeySize] bytes.
//
// # Commands
//
// A command runs in one range, its home, on a [Txn]. If it stays inside that range, it is one Raft entry as ever.
// If it touches a row elsewhere, it fails without effect, and the node that sent it becomes its coordinator:
//
//  1. Rehearse. The coordinator runs the command itself, on rows that it reads from the ranges, to learn which it needs.
//  2. Prepare. Each other range locks those rows under an intent. The coordinator then reads them.
//  3. Commit. The home runs the command with these rows. Its own rows change at once, and the changes to the
//     others are stored as the decision. This entry has the command's name, so it takes effect once.
//  4. Finish. Each other range applies its changes and removes the intent.
//  5. Forget. The home removes the decision. The reply does not wait for this step.
//
// The rehearsal is only a guess. If the commit needs another row, the coordinator goes back to step 1 and keeps its locks.
//
// # Conflicts
//
// A request that meets a lock fails without effect, and its node repeats it. Of two coordinators that hold locks the
// older waits and the younger starts again, so there is no deadlock.
//
// Locks that overlap in time could keep a request out for ever. So one that has waited for a second and meets the lock of a
// younger one reserves the rows that it wanted: until it ends, no younger attempt gets a conflicting lock. Rows whose
// writers must not wait for readers at all are in [Protocol.Unlocked].
//
// # Crashes
//
// An intent names its home. Whoever has waited [Protocol.Patience] for one asks the home to decide. The home returns the
// decision if it has one. Otherwise it records an abort, which rejects a commit that is still on its way. Then the
// waiter finishes. [Protocol.Sweep] does the same for intents that nobody waits for, and removes the decisions that
// are left. No step depends on a clock for safety.
//
// Attempts and reservations are numbered by [store.Tasks]. A waiter that learns that the task in its way has ended, as
// after the crash of a process, ends the intent or removes the reservation at once. A silent node's reservation expires.
//
// Ranges may split, merge and move between any two steps: locks go with their keys, and a change is applied only under its lock.
//
// # Queries
//
// A query takes no locks and waits for those on changed rows. The coordinator reads the rows that it needs from other ranges
// and sends them along. So a query sees each range at one instant during the call, but not all at the same one.
package intent
