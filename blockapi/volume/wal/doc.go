// Package wal is the write-ahead log of one volume, at its owner: it brings records to
// the holders of the journal ([store.Journals]), knows how many have them, and finds
// them again for the next owner.
//
// # Contract
//
//   - [Log.Append] orders records; their LSNs follow each other without a gap, over all
//     owners. An LSN means one record in an epoch.
//   - [Log.Wait] returns when a record is acknowledged: on two holders of its segment, or
//     on all if there are fewer; or durable: on the disks of as many, and so are all
//     records before it. What is flushed into rows counts as both.
//   - [Log.Certain] also waits until any one holder can vouch for the record, which is what
//     [Peek] finds without changing the rows.
//   - [Log.AwaitSpread] waits until every [Peek] will find the record. No read may return it earlier.
//   - After the death of an owner, [Recover] finds every acknowledged record, whichever
//     holder died with it; after a loss of power everywhere, every durable one. What it
//     has found, the next recovery finds too.
//   - A log whose epoch was replaced ends with the first refusal: it acknowledges nothing
//     more, and who waits gets [machine.ReasonEpoch].
//
// # Segments
//
// Records go into the present segment. Four more are registered in the rows, with two
// sets of holders, so that a log goes on while the rows cannot be changed. When the
// segment is full, or another has more holders that answer, the log goes on there: the
// present one ends at the last acknowledged record, and what was not acknowledged is sent
// again. Nobody waits for the rows to hear of it. A holder that hangs, fails or falls
// behind thus costs two round trips; its replica is dropped, if two others have what it
// lacks. In the background the ended segment is synced, sealed in the rows, and trimmed
// when it is flushed.
//
// A holder that is drained or lost is left in the same way, also by a log that nobody writes
// to: it passes over all segments that name the holder, which go with the next flush. So are
// segments that were registered during an outage, once more or better holders are available. A
// segment also ends if a holder no longer vouches for it (audit.go).
//
// If records are to be durable and too few holders are left that could say so, the volume
// is asked to flush ([Config.Urge]).
//
// # Goroutines and locks
//
// All state is in Log.mu, under one lock that is held for microseconds and never over a
// call. For each holder one goroutine sends and one syncs, as long as there is something to
// do; records that come meanwhile gather for the next call. watch runs while anything is
// awaited and looks for who is late; keep does what needs the rows. They end before
// [Log.Stop] returns. An append can carry its sync: see early_sync.go.
//
// # What happens when something dies
//
// Of n holders, enough is 2, or 1 if there is one.
//
//   - The owner, with records on their way: they are found or not, which is what a write
//     without an answer may expect. Acknowledged ones are on enough holders, so any
//     n-enough+1 of them have each.
//   - The owner, between two segments: the new one begins behind the last acknowledged
//     record of the old one. A recovery takes the longest run of each; where two overlap,
//     they say the same.
//   - The owner is not dead but paused, or cut off: the recovery fences n-enough+1 holders
//     of every segment that it could write to, so it never again reaches enough.
//   - The new owner, before all segments are sealed: it has answered nobody yet. Where its
//     recovery came to an end is forgotten; the next one comes to one of its own.
//   - The new owner, behind that: the ends are in the rows, and the records up to them
//     were synced by enough holders. What else old holders have is not looked at.
//   - A holder's process: it has all when it is back. The log goes on elsewhere.
//   - A holder's machine: it has what was synced, and says that it lost something. It counts
//     for no more than that in a recovery, which then wants all answers. A living owner hears
//     with the next Sync that the machine went down, and asks what is left.
//   - A holder's disk: another number takes its place. A recovery waits for it until it is
//     taken out of service, and then goes on with what others have; what nobody else had is
//     lost, and said to be.
package wal
