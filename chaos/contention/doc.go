// Package contention checks a shared filesystem with programs that compete for the same files. It
// starts several processes on each mount, which work in tight loops:
//
//	flock-write, posix-write, ofd-write  a counter under each kind of lock, through read and write
//	flock-mmap, posix-mmap, ofd-mmap     the same through a shared mapping
//	flock-file, ofd-file                 a counter under a separate lock file, reopened for each lock
//	log, locked-log                      a log that all append to with O_APPEND, and that others follow
//	queue                                jobs that are directories, claimed by rename
//	trees                                trees that are removed and restored from the trash
//
// It checks that no lock or job has two owners, that every byte read is the byte that was last
// written, that no call fails, and that no mount loses its session. It injects no faults, and it knows
// the mounts only as directories.
//
// The processes share a board: memory outside the filesystem that says who holds what, and which
// value each file must have. A violation is therefore found by the call that meets it. The mounts
// must be on this host.
//
// No check depends on speed. A run lasts until its duration is over and every process has done
// [MinRounds] rounds. Only work that makes no progress at all for [Options.Patience] fails.
//
// The processes are copies of the calling program, which must call [RunIfWorker] at its start.
package contention
