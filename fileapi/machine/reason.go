package machine

import (
	"fmt"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// The reasons refine an error's kind. With the kind in brackets, this is the
// whole table that a front end maps to its own codes; behind the dash, the errno
// that POSIX or Linux has for it.
const (
	ReasonName     = "name"      // [NotFound] no such entry - ENOENT
	ReasonStale    = "stale"     // [NotFound] the inode is gone; walk the path again - ESTALE
	ReasonExists   = "exists"    // [Exists] the name is taken - EEXIST
	ReasonAccess   = "access"    // [Denied] by permission bits or ACL - EACCES
	ReasonOwner    = "owner"     // [Denied] for the owner or the superuser only - EPERM
	ReasonReadOnly = "read-only" // [Denied] it is in a snapshot, or the mount may change nothing - EROFS
	ReasonNotDir   = "not-dir"   // [Invalid] not a directory - ENOTDIR
	ReasonIsDir    = "is-dir"    // [Invalid] a directory - EISDIR
	ReasonNotEmpty = "not-empty" // [NotEmpty] the directory has entries - ENOTEMPTY
	ReasonLoop     = "loop"      // [Invalid] a directory into itself - EINVAL
	ReasonLong     = "long"      // [TooLarge] the name or link target - ENAMETOOLONG
	ReasonLinks    = "links"     // [TooLarge] too many names - EMLINK
	ReasonSize     = "size"      // [TooLarge] beyond the largest file - EFBIG
	ReasonSpace    = "space"     // [NoSpace] the filesystem's limit - ENOSPC
	ReasonQuota    = "quota"     // [NoSpace] a directory's or user's limit - EDQUOT
	ReasonArgument = "argument"  // [Invalid] it can never succeed - EINVAL
	ReasonType     = "type"      // [Invalid] not with this type of inode - EINVAL
	ReasonSupport  = "support"   // [Invalid] not offered - EOPNOTSUPP
	ReasonEnd      = "end"       // [NotFound] no data or hole behind the offset - ENXIO

	ReasonXattr      = "xattr"       // [NotFound] no such attribute - ENODATA
	ReasonXattrSize  = "xattr-size"  // [TooLarge] the attribute's value - E2BIG
	ReasonXattrSpace = "xattr-space" // [NoSpace] the inode has too many - ENOSPC

	ReasonDeadlock = "deadlock" // [Conflict] owners would wait for each other - EDEADLK
	ReasonLocks    = "locks"    // [TooLarge] too many locks - ENOLCK

	ReasonSession = "session" // [Precondition] the session is over: stop, and open another
	ReasonRecall  = "recall"  // [Conflict] others must give a lease back first; repeat it soon
	ReasonLent    = "lent"    // [Conflict] another session may have changed the directory; see [Client]
	ReasonAlone   = "alone"   // [Conflict] it cannot be a part of a batch with others
	ReasonMounted = "mounted" // [Conflict] the filesystem has sessions
	ReasonDeleted = "deleted" // [NotFound] the filesystem was ended: unmount it
	ReasonVersion = "version" // [Conflict] the chunk has changed, or what a name leads to; read it again

	ReasonReplica = "replica" // [Conflict] the filesystem is a replica, or has one, or is none
	ReasonRound   = "round"   // [Conflict] somebody else has copied that; ask how far it is

	ReasonSnapshots = "snapshots" // [TooLarge] the filesystem has too many snapshots

	ReasonExtents = "extents" // [Conflict] the chunk has too many extents; compact it first

	ReasonBlob      = "blob"               // [Invalid] a new blob that nothing names, or an extent out of it
	ReasonMalformed = wire.ReasonMalformed // [Invalid] a command or query, [Corrupt] a row that does not decode
)

// Refuse makes the error of a command or query; the resource is formatted.
func Refuse(kind store.ErrKind, reason, resource string, args ...any) error {
	return &store.Error{Kind: kind, Reason: reason, Resource: fmt.Sprintf(resource, args...)}
}

// Hinted adds what to do next.
func Hinted(err error, hint string) error {
	err.(*store.Error).Hint = hint
	return err
}

// Named sets the operation of an error that was made without one.
func Named(op string, err error) error {
	if e, ok := err.(*store.Error); ok && e.Op == "" {
		e.Op = op
	}
	return err
}
