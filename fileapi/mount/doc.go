// Package mount is the engine of one mount of a filesystem: it has all that a mount does
// but for FUSE. It speaks to the metadata through [machine.Client] and keeps bytes in
// blobs; package fusefs gives it to a kernel.
//
// # Contract
//
//   - Every mount sees what every other has done, as soon as that is done. What changes
//     names and attributes is one command of the machine, or a part of one: see
//     "Delegations". Questions are answered from memory only under a lease, which others recall
//     before they change anything.
//   - Written bytes are in memory until close(2), fsync(2), truncation, unlocking, a new name,
//     16 MiB, or 3 to 4 seconds. Then they are committed in the order of writing, in as few commands as
//     that takes, and every reader sees them. This mount sees them at once. Attributes that
//     are set behind them go with the last.
//   - Flush, Sync and every change of names and attributes return when they are committed, or with
//     the error of that operation. Only the creation of a file, and attributes that are set before
//     it is committed, wait for its Flush or Sync. [Config.WriteBehind] relaxes this.
//   - Appends get their place when they are committed. What was written by one call stays
//     together, and nothing is lost between mounts.
//   - An operation waits while no quorum answers; only its context ends it. A command that
//     was sent is waited for all the same.
//   - Bytes that cannot be kept, because there is no space or the file is gone, are dropped,
//     and the next Write and Sync or Flush of each open file say so; if none is left to, [FS.Lost] does.
//
// # How a read finds its bytes
//
// It takes hold of the pieces in memory, asks the machine for the map of the stretch, reads
// the blobs, and lays the pieces over them. A piece that is committed meanwhile is in its
// hands still. Blobs are read under [store.Blobs.Reading]; if one is gone nevertheless, the
// map is asked for again. What is read ahead is blobs too, and these never change. The bytes of
// encrypted filesystems are sealed and opened on the way: see package crypt.
//
// # Leases
//
// With a lease on an inode the mount knows its attributes, and of a directory the names and
// what is not there, of a file where its bytes are. It asks for leases on what it was asked
// for several times, and on a whole page of a listing with the first question about what was
// in it. Who looks at a file once costs the cluster no command, and what is not used for
// minutes is given back, sooner if there are very many.
// One that others want is given back with those on all files of the
// directory, so who empties a directory waits once. The directory gets none for a second
// then, and for twice as long each time.
//
// A lease counts while three things are true, by the clock of this machine: the session was
// renewed, the mount has heard of all recalls in the last two thirds of its lease, and no
// command has an outcome that stays unknown. The machine ends a session for silence, and passes
// over a lease that was not given back, but never before the mount has stopped.
//
// Every recall is answered. A lease that is forgotten without being given back stays listed as
// unreturned, so the mount goes on listening; and a renewal tells of any recall that it has missed.
//
// The mount hears of recalls, and of locks that it waited for, with a question that is always under
// way. Its answer is held back until there is one, at most for [store.Patience], or for a quarter
// of the lease while the mount is idle (idle.go). An answer that says
// nothing vouches for the moment in which it was asked for, not for that in which it comes: it may have
// been made then, and been under way since, or come from a leader that was replaced while it waited.
// Asking for leases does not wait for it; giving some back and asking for others take turns.
//
// Our own commands recall no lease of ours. So what they change is forgotten before they are
// sent, and nothing that was asked for until they have ended is remembered.
//
//	what dies or stops          what is known                     others
//	the way to the metadata     counts 10 seconds at most         wait as long for a change
//	the process, for a while    nothing counts when it goes on    the same
//	the answer to a Lease       the recall comes all the same     nothing
//	the answer to a Yield       nothing counts in this session    nothing
//
// A kernel may believe attributes for up to a second, and is told to forget them before a
// lease is given back. It keeps the pages of a file from one open to the next if that was all
// read under one lease. It is given no time for names: to make it forget one takes the lock
// of the directory, which a request may hold that waits for another mount, which waits for us.
//
// # Delegations
//
// A directory in which a mount makes several files is delegated (lent) to it: others can neither see
// nor change it, or what is made below it, before they have recalled the lease. The mount then
// predicts what the state machine will do, with the same code (lent.go), and puts the operation into
// the commit queue (behind.go). The caller waits for the commit, which concurrent callers share. A new
// file is committed by its close, with its first bytes and attributes, as one command (creation.go).
//
// Only operations with a known result are queued: names and permissions are cached, and inode numbers
// are reserved. Every other command waits until the queue is empty; so does every query whose answer
// could be affected, and the return of the delegation.
//
// # Write-behind
//
// With [Config.WriteBehind] a queued operation is acknowledged at once, as long as commits in its
// scope have just succeeded and no limit or full disk threatens (writebehind.go).
//
//	what dies or stops                  a caller that waits           an acknowledged operation
//	the mount                           gets no answer                is lost, with all after it
//	the metadata's leader, or a quorum  waits; it is committed once   is committed once
//	the network, beyond the lease       waits; it is sent again       is replayed if it only creates
//	space, or the name was taken        gets the error                is lost
//
// After a loss the mount applies nothing more: every change and every Sync fails, also in a
// successor process. docs/internals/delegations.md has the reasons.
//
// # Sessions and locks
//
// The session is renewed three times in its lease, and announces before what is open. So a
// file that lost its last name elsewhere stays as long as it is open here. Names are removed
// here as if what they name was open; what was not is announced closed with the next
// renewal, and goes then.
//
// A mount without locks and leases renews more seldom if the filesystem has hundreds of sessions (rest.go).
//
// A session is over when its lease has run out and somebody wanted what it had. The mount
// opens another and goes on: for ten minutes the old one keeps its open files. But files on which it had locks fail from then on, with
// [ReasonLost], until they are opened again, and what was written to them and not committed
// is dropped: others may have had the locks. By its own clock the mount knows before the
// machine when that may be, and asks before it reads such a file.
//
// # Another process
//
// A mount can go on in another process, in the same session: see [FS.Pause] and [Continue]. So its
// locks are held, and files without a name stay. The old process commits what is in memory, and
// renews the session once more. From then on it sends nothing that matters, and can go on all the
// same if the other one does not. What was known under leases is not passed on, only on what they
// are: the new process gives them back, as nobody else would when they are recalled.
//
// # When something dies
//
//   - The mount, with bytes in memory: they are lost, as after a crash of a machine with a
//     local disk; fsync and close are what keeps them. Blobs without a command are orphans.
//     Another process can continue the session from [Config.StateTable], and reports the loss: see [Recover].
//   - The metadata's leader, in a command: the store repeats it, and it runs once. If no
//     quorum answers for so long that the store gives up, and the outcome stays unknown,
//     commands that do no harm are repeated. Those that would are not: making a name
//     exclusively, removing and moving names, and appends fail with [store.KindTimeout] then.
//   - A blob's disks: Put and Get know others.
//
// # Locks inside
//
// inodes, then inode.mu, then leases, then those of memory, session and locks. None is held over a call
// of the store.
package mount
