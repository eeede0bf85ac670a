// Package mount is the engine of one mount of a filesystem: it has all that a mount does
// but for FUSE. It speaks to the metadata through [machine.Client] and keeps bytes in
// blobs; package fusefs gives it to a kernel.
//
// # Contract
//
//   - Every mount sees what every other has done, as soon as that is done. What changes
//     names and attributes is one command of the machine, or a part of one: see "Writing
//     behind". Questions are answered from memory only under a lease, which others recall
//     before they change anything.
//   - Written bytes are in memory until close(2), fsync(2), truncation, unlocking, 16 MiB, or
//     3 to 4 seconds. Then they are committed in the order of writing, in as few commands as
//     that takes, and every reader sees them. This mount sees them at once. Attributes that
//     are set behind them go with the last.
//   - What was closed, and every change of names and attributes, is durable after fsync(2) of
//     that file or directory, and otherwise some milliseconds later, in the order in which it
//     was done.
//   - Appends get their place when they are committed. What was written by one call stays
//     together, and nothing is lost between mounts.
//   - An operation waits while no quorum answers; only its context ends it. A command that
//     was sent is waited for all the same.
//   - Bytes that cannot be kept, because there is no space or the file is gone, are dropped,
//     and the next Sync or Flush of each open file says so once.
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
// command has an outcome that stays unknown. The machine ends a session for silence, or for
// a lease that was not given back, and never before the mount has stopped.
//
// The mount hears of recalls, and of locks that it waited for, with a question that is always under
// way. Its answer is held back until there is one, at most for [store.Patience]. An answer that says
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
// # Writing behind
//
// Who unpacks an archive or builds a program makes thousands of files where nobody else looks. So a
// directory in which a mount makes several is lent to it: others can neither see it nor change it
// before they have it back. What is made there, and below that, nobody else can know of. The mount
// then does by itself what the machine would do, with the same code (see lent.go), answers at once,
// and tells the machine some milliseconds later: a few hundred changes go with one command. That is
// what CephFS does with its asynchronous directory operations.
//
// Only what is sure to come out as promised is done so: the names and the permissions are known,
// and the numbers of new inodes, which a directory gives out in order. Files of up to 16 KiB are
// written with it. All else is a command of its own, and waits until the machine has heard of all
// that was done before; so does every question whose answer could lack it, and what gives the
// directory back.
//
//	what dies or stops                  what was promised and not told
//	the mount                           is lost, as on a local disk: the last milliseconds, and
//	                                    nothing that was synced
//	the metadata's leader, or a quorum  is told when there is one again, once
//	the way to the metadata, for longer is lost if others want the directory; the log, and the next
//	than the lease                      fsync(2), say so
//	space in the cluster                the same; from then on each change is a command, and fails
//	                                    by itself. Where there are limits, nothing is lent
//
// # Sessions and locks
//
// The session is renewed three times in its lease, and announces before what is open. So a
// file that lost its last name elsewhere stays as long as it is open here. Names are removed
// here as if what they name was open; what was not is announced closed with the next
// renewal, and goes then.
//
// A session is over when its lease has run out and somebody wanted what it had. The mount
// opens another and goes on. But files on which it had locks fail from then on, with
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
