// Package fusefs puts a [vfs.Filesystem] before the Linux kernel through FUSE. It is
// thin: it translates requests, errors and locks, and keeps little more than which files
// are open. Node ids are inode numbers, except for directories that another host has
// moved: see directories.go and follow.go.
//
// # Promises
//
// A request for an inode that is gone is answered with ESTALE, never with ENOENT:
// the kernel then walks the path again, and finds what has taken the place. Errors
// become errnos in one table, [vfs.Errno].
//
// The kernel asks for entries each time. It believes attributes as long as
// [vfs.Inodes.Fresh] says, but only those it asked for by themselves: those that come with an
// entry may be of an inode that it does not have yet, and cannot be told to forget. An answer
// that is on its way while the kernel is told so counts for nothing, which it sees to itself. Who
// has asked goes on with the pages that are there, so the kernel is only ever told to forget what
// it has surely taken before: see [mount.FS.Fresh].
// Pages are dropped before attributes show another host's change (pages.go), and when a file is opened,
// unless [mount.File.Kept] says that they are right. For what is mapped, the kernel is told
// what has changed elsewhere. No read waits for that: the kernel takes the locks
// of pages to forget them, and holds these for reads. The zeros that pad a cached page never come to lie
// below the kernel's size of the file: see padding.go, readers.go and shrink.go.
//
// The one exception is a directory's attributes, which are good for two ticks of the
// kernel's clock. Whoever comes by a path asks for them anew all the same; but a process that
// has the directory open, or is in it, may miss what another machine did to its mode and
// times 8 ms ago.
//
// Who may do what is decided twice: by the kernel before it asks, with all that it
// knows of the caller, and by the machine in the command itself.
//
// Bytes that are appended go to the end of the file as the machine sees it. The
// kernel's idea of the end is not used, and its page cache is passed by.
//
// # Signals
//
// A signal that kills the caller ends his request. Any other ends only the waiting
// for a lock: programs do not expect stat or read to fail because a timer went off.
//
// # Locks
//
// FLUSH releases the record locks of the process that closes a descriptor. RELEASE
// releases what else was locked through the open file: flocks, and the record locks
// that belong to the open file itself. FUSE does not tell these from a process's, so
// a circle of such locks is refused with EDEADLK too. RELEASE arrives after close(2) has returned, when
// another open file may have the same lock owner: see holders.go. Before a lock is granted the kernel
// drops the file's pages, and before one is given up it writes the dirty ones: see lockpages.go.
// A filesystem without [vfs.Locks] leaves them to the kernel.
//
// # Limits
//
// The kernel does not pass syncfs(2) on; [Mounted.Drain] stands in for it before an unmount.
// FUSE has no FICLONE; copy_file_range shares data all the same.
// The groups of callers, their descriptors, and whether they run or are being killed, are read from /proc: a
// mount in a container needs the process ids of its host.
// Before it changes a file's size the server waits only for threads that have made a request for the file.
// Another one that is preempted between two steps of the kernel for all that time can still cause zeros.
//
// # When the process dies
//
// All that has been flushed is safe, unless the filesystem writes behind. If a supervisor has the
// device, programs wait: it calls [Requeue], and another process goes on with [Recover] and [Adopt].
// A resent request that must not run twice fails with EIO. If nobody has the device, the directory
// answers ENOTCONN until [Mount] is called for it again, which takes away what is left, or until it
// is unmounted.
//
// # When another process goes on
//
// A process can pass its mount on: see [Server.Pause] and [Adopt]. The kernel knows no processes,
// but open descriptors of its device. What programs ask while nobody reads waits there, and
// whoever has the device may answer. So the old process reads no more and answers all that it has
// read; then the new one needs to know only which files are open.
//
// One kind of request may take for ever: waiting for a lock. It is taken back, as if a signal had
// come, but not answered. The new process does it as if it had just read it.
//
//	what goes wrong                        what programs see
//	a request is not answered in time      nothing: the old process goes on
//	the new process cannot go on, or dies  nothing, as package handover decides who does
//	the one that goes on dies              as above
//	the old one lives on, and hangs        nothing: it has the device open, and does not read it
//
// A notice may wait for a request that nobody answers just then, so none is sent in the meantime.
package fusefs
