// Package machine has the types, commands and queries of shared filesystems, their encoding,
// and the typed [Client] that sends them. Package fsm, in this folder, applies them on every
// replica. Neither knows of FUSE, of mounts, or of the EFS API.
//
// # Concepts
//
// An inode ([Ino]) is a file, a directory or something else that has a name. A
// directory's entries lead from names to inodes; an inode may have several names,
// or none any more. A file's bytes are in chunks of 4 MiB: a chunk row has extents,
// which lie in blobs or, if they are small, in rows of their own. A session
// ([SessionID]) is a mount. It holds locks, leases and open files.
//
// # Promises
//
// Every operation of POSIX is one command with all its checks inside. It changes
// all its rows or, with an error, none. When a method of Client returns without an
// error, its effect is committed by a majority. Apply is a pure function of rows and
// arguments; its only clock is group time.
//
// A request for an inode that is gone is refused as stale, never as "not found":
// the caller looks the path up again, and finds what has taken the place.
//
// The end of a file is decided when an append is applied, so that no two appends
// meet. A blob is referred to by the first command that names it and let go by the
// command that drops the last extent of it, in whatever file. An inode that has lost
// its names stays until no session has it open. [Relocate] moves the live ranges of
// blobs that are mostly dead, in files and snapshots alike; see package compaction.
//
// A session that is over changes nothing. It is not over by silence alone, but when
// somebody wants what it holds, or [Client.Reap] comes by; and not before it had a
// third of its lease in which the group was there to renew it.
//
// Nothing changes under a lease of another session: the command recalls it and is
// refused with [ReasonRecall] until it was given back, at most for the time of the
// holder's lease. A session that is kept alive with [Protect] never ends for that, and
// keeps its open files for ten minutes after it has expired.
//
// A filesystem that was ended ([End]) takes no more sessions. [Client.Erase] takes away
// those that it has, and then all else.
//
// A snapshot ([TakeSnapshot]) is the filesystem between two commands. What it has is read by
// the same queries, under inode numbers of its own ([SnapshotsOf], [Ino.Past]), and changed by
// nothing.
//
// All of this holds when the filesystem has several ranges; see docs/internals/file-ranges.md.
//
// # Costs
//
// A command's work is bounded. Its price in rows is in TestCost: a change of size or
// number is added to all directories above, which is what makes usage one read and
// limits exact.
//
// # When something dies in between
//
// A mount that dies after its blobs and before its Write leaves orphans, which the
// engine collects after a day. One that dies with locks and open files leaves a
// silent session. Whoever calls Reap may die at any time and several may call it:
// each step begins with the rows as they are and leaves them true. Step by step this
// is in docs/internals/files.md.
//
// # Formats
//
// Every row, command and query begins with a format byte; golden files of each are
// in proto/testdata/file. Format 1 is what the wire methods of the types say; rows
// have it in words beside them. What this version does not know gives
// [store.KindUnknownFormat] and is never skipped.
package machine
