package filebucket

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// codes is the table from the reasons of a filesystem to S3's codes. What it does not have is
// for that of the gateway.
var codes = map[string]s3err.Code{
	machine.ReasonStale: s3err.NoSuchBucket, machine.ReasonDeleted: s3err.NoSuchBucket,
	machine.ReasonNotDir: s3err.InvalidRequest, machine.ReasonIsDir: s3err.InvalidRequest, machine.ReasonType: s3err.InvalidRequest,
	machine.ReasonLinks: s3err.InvalidRequest, machine.ReasonSize: s3err.EntityTooLarge,
	machine.ReasonAccess: s3err.AccessDenied, machine.ReasonOwner: s3err.AccessDenied,
	machine.ReasonSpace: s3err.QuotaExceeded, machine.ReasonQuota: s3err.QuotaExceeded,
	machine.ReasonXattrSpace: s3err.MetadataTooLarge,
}

// messages say what S3's own do not.
var messages = map[string]string{
	machine.ReasonStale:   "The directory that backs this bucket no longer exists.",
	machine.ReasonDeleted: "The filesystem that backs this bucket was deleted.",
	machine.ReasonNotDir:  "A directory in the key's path is a file or a link.",
	machine.ReasonIsDir:   "A directory has this name.",
	machine.ReasonType:    "The entry with this name is not a regular file.",
	machine.ReasonLinks:   "The directory has too many subdirectories.",
	machine.ReasonAccess:  "The user of this bucket has no permission in the filesystem.",
	machine.ReasonOwner:   "The user of this bucket has no permission in the filesystem.",
}

// refused gives an error of the filesystem its S3 form.
func refused(err error) error {
	reason := store.ReasonOf(err)
	code, ok := codes[reason]
	if !ok || reason == machine.ReasonSize && !store.Is(err, store.KindTooLarge) { // a failed condition on the size has that reason too
		return err
	}
	e := s3err.New(code).Because(err)
	if m := messages[reason]; m != "" {
		e.Message = m
	}
	return e
}

// absent reports whether an error says that a path leads to nothing that an object could be.
func absent(err error) bool {
	switch store.ReasonOf(err) {
	case machine.ReasonName, machine.ReasonNotDir, machine.ReasonIsDir, machine.ReasonType:
		return true
	}
	return false
}

// changed is the error of a read that goes on in a file that is another one now.
func changed(key string) error {
	return &store.Error{Op: "get object", Kind: store.KindConflict, Reason: objects.ReasonChanged, Resource: key}
}
